package io.blipmq.spring;

import io.blipmq.api.ConnectOptions;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;
import org.testcontainers.containers.Container;

/**
 * Connects to a Testcontainers container with {@code @ServiceConnection}, if the connection or its
 * image is named {@code blipmq}. Spring skips this class if Testcontainers is missing.
 */
final class BlipContainerConnectionDetailsFactory
    extends ContainerConnectionDetailsFactory<Container<?>, BlipConnectionDetails> {
  /** The image prints this line when it generates a key at its first start. */
  private static final Pattern GENERATED_KEY = Pattern.compile("New API key, kept in \\S+: (\\S+)");

  BlipContainerConnectionDetailsFactory() {
    super("blipmq");
  }

  @Override
  protected BlipConnectionDetails getContainerConnectionDetails(
      ContainerConnectionSource<Container<?>> source) {
    return new Details(source);
  }

  private static final class Details extends ContainerConnectionDetails<Container<?>>
      implements BlipConnectionDetails {
    Details(ContainerConnectionSource<Container<?>> source) {
      super(source);
    }

    @Override
    public String url() {
      Container<?> container = getContainer();
      String host = container.getHost();
      return "blip://"
          + (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host)
          + ":"
          + container.getMappedPort(ConnectOptions.DEFAULT_PORT);
    }

    @Override
    public @Nullable String apiKey() {
      Map<String, String> variables = getContainer().getEnvMap();
      return Stream.of(
              "BLIPMQ_AUTH_ALLOWED_API_KEYS", "BLIPMQ_ALLOWED_API_KEYS", "ALLOWED_API_KEYS")
          .map(variables::get)
          .filter(keys -> keys != null && !keys.isBlank())
          .map(keys -> keys.split(",", -1)[0])
          .findFirst()
          .orElseGet(this::generatedKey);
    }

    private @Nullable String generatedKey() {
      Matcher line = GENERATED_KEY.matcher(getContainer().getLogs());
      return line.find() ? line.group(1) : null;
    }

    @Override
    public @Nullable SslBundle sslBundle() {
      return getSslBundle();
    }
  }
}
