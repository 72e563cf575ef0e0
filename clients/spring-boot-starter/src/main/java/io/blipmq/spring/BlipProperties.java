package io.blipmq.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code blipmq.*} configuration properties.
 *
 * @param url the address of the broker: {@code blip://host:port}, or {@code blips://host:port} for
 *     TLS. With blipmq-core on the class path, {@code mem:} and {@code journal:/folder} open an
 *     embedded broker.
 * @param apiKey the API key, if the broker requires one
 * @param tokenFile a file with a token, which is read again to renew it
 */
@ConfigurationProperties("blipmq")
public record BlipProperties(
    @DefaultValue("blip://localhost:7878") String url,
    @Nullable String apiKey,
    @Nullable String tokenFile) {
  @Override
  public String toString() {
    return "BlipProperties[" + url + "]";
  }
}
