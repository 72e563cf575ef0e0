package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The openssl command, which makes certificates in a folder and connects as a client. */
record OpenSsl(Path folder) {
  static final String RSA = "rsa:2048";
  static final String EC = "ec -pkeyopt ec_paramgen_curve:P-256";
  static final String REFUSED = "refused";

  private static final Pattern SUBJECT = Pattern.compile("subject=CN ?= ?(\\S+)");

  private record Result(int code, String output) {}

  boolean isInstalled() throws InterruptedException {
    try {
      return run("version").code() == 0;
    } catch (IOException e) {
      return false;
    }
  }

  /** Writes {@code name.pem} and {@code name.key}; self-signed unless the options name a CA. */
  void issue(String name, String kind, String options) throws Exception {
    Result made =
        run(
            "req -x509 -nodes -newkey %s -subj /CN=%s -keyout %2$s.key -out %2$s.pem %s"
                .formatted(kind, name, options));
    assertThat(made.code()).as(made.output()).isZero();
  }

  /** Returns the common name of the server's certificate, or {@link #REFUSED}. */
  String connect(int port, String options, String... more) throws Exception {
    Result result = run("s_client -connect 127.0.0.1:" + port + " " + options, more);
    Matcher subject = SUBJECT.matcher(result.output());
    return result.code() == 0 && subject.find() ? subject.group(1) : REFUSED;
  }

  void concatenate(String target, String first, String second) throws IOException {
    Files.writeString(
        folder.resolve(target),
        Files.readString(folder.resolve(first)) + Files.readString(folder.resolve(second)));
  }

  private Result run(String words, String... more) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(("openssl " + words).strip().split(" ", -1)));
    command.addAll(List.of(more));
    Process process =
        new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Result(process.waitFor(), output);
  }
}
