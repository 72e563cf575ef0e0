package io.blipmq.system;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TlsOptions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/** The Java worker of {@code verification/campaigns/workers}; handlers.py describes the jobs. */
final class ContractWorker {
  private ContractWorker() {}

  static void main() {
    BlipMQ broker = BlipMQ.connect(connection());
    SubscribeOptions jobs =
        SubscribeOptions.group("workers")
            .forJobs()
            .withMaxProcessingTime(Duration.ofSeconds(Long.parseLong(System.getenv("TIMEOUT"))));
    Listening listening =
        broker
            .subscribe(System.getenv("QUEUE"), jobs)
            .listen(
                Thread::startVirtualThread,
                ListenOptions.concurrent(Integer.parseInt(System.getenv("CONCURRENCY"))),
                job -> {
                  perform(job.text());
                  if (job.message().key().isEmpty()) {
                    broker.reply(job, Message.of(job.text())).join();
                  }
                });
    Runnable stop =
        () -> {
          listening.close();
          broker.close();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(stop));
    listening.ended().join();
  }

  private static ConnectOptions connection() {
    ConnectOptions plain =
        ConnectOptions.to(System.getenv("BLIPMQ_ADDR")).withApiKey(System.getenv("BLIPMQ_API_KEY"));
    if (System.getenv("CERTIFICATE").isEmpty()) {
      return plain;
    }
    Path certificate = Path.of(System.getenv("CERTIFICATE"));
    Path key = Path.of(System.getenv("KEY_FILE"));
    return plain.withTls(
        TlsOptions.defaults().withTrust(certificate).withCertificate(certificate, key));
  }

  private static void perform(String job) throws IOException, InterruptedException {
    boolean first = new File(job + ".ran").createNewFile();
    note("start " + job);
    switch (first ? job.substring(0, job.indexOf('-')) : "ok") {
      case "fail" -> throw new IOException("on purpose");
      case "odd" -> throw new UnprintableException();
      case "crash" -> Runtime.getRuntime().halt(9);
      case "hold", "fork" -> waitForGo(job).waitFor();
      // As in the other workers, the timeout cannot interrupt a block.
      case "block" -> waitForGo(job).onExit().join();
      default -> {}
    }
    note("end " + job);
  }

  private static Process waitForGo(String job) throws IOException {
    return new ProcessBuilder("sh", "-c", "until [ -e $0.go ]; do sleep 0.1; done", job).start();
  }

  private static void note(String text) throws IOException {
    Files.writeString(Path.of("notes"), text + "\n", StandardOpenOption.APPEND);
  }

  private static final class UnprintableException extends RuntimeException {
    private static final long serialVersionUID = 1;

    @Override
    public String getMessage() {
      throw new IllegalStateException("no text");
    }
  }
}
