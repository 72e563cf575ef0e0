package io.blipmq.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * The OpenID provider of {@code verification/identity-provider}, as a process. One thread starts
 * and stops it; any thread fetches tokens.
 */
final class IdentityProvider implements AutoCloseable {
  private static final Path HOME = Path.of("../identity-provider").toAbsolutePath().normalize();

  private final Path folder;
  private final int port = Ports.reserve();
  private final HttpClient http = HttpClient.newHttpClient();
  private @Nullable Running process;

  /** Creates the provider without starting it. Skips the test if it is not installed. */
  IdentityProvider(Path folder) {
    assumeTrue(Files.exists(HOME.resolve("node_modules")), "run npm ci in " + HOME);
    this.folder = folder;
  }

  String issuer() {
    return "http://127.0.0.1:" + port;
  }

  void start(String... options) throws IOException {
    String[] command = {
      "node", HOME.resolve("provider.js").toString(), "" + port, folder.resolve("keys.json") + ""
    };
    process = Running.of(folder, Running.join(command, options));
    process.says("signing with");
  }

  void kill() {
    Objects.requireNonNull(process).close();
  }

  /** Restarts the provider, which then signs with a new key. */
  void rotateKey() throws IOException {
    kill();
    start("--rotate");
  }

  /** Fetches a token for one of the provider's clients. */
  String token(String client) throws IOException, InterruptedException {
    String login = Base64.getEncoder().encodeToString((client + ":secret").getBytes(UTF_8));
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(issuer() + "/token"))
            .version(HttpClient.Version.HTTP_1_1)
            .timeout(Duration.ofSeconds(30))
            .header("Authorization", "Basic " + login)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(HttpRequest.BodyPublishers.ofString("grant_type=client_credentials"))
            .build();
    HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
    if (answer.statusCode() != 200) {
      throw new IOException("the provider has answered " + answer.body());
    }
    return JsonMapper.shared().readTree(answer.body()).get("access_token").asString();
  }

  @Override
  public void close() {
    if (process != null) {
      process.close();
    }
    http.shutdownNow();
  }
}
