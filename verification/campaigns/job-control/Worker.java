import io.blipmq.api.BlipMQ;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.SubscribeOptions;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** The Java worker of limits.py. Its arguments are the addresses, the service's port and a name. */
final class Worker {
  private Worker() {}

  public static void main(String[] arguments) throws InterruptedException {
    BlipMQ.connect(arguments[0])
        .subscribe("calls", SubscribeOptions.group("workers").forJobs())
        .listen(
            Thread::startVirtualThread,
            ListenOptions.concurrent(2),
            job -> {
              try (Socket service = new Socket("127.0.0.1", Integer.parseInt(arguments[1]))) {
                String call = arguments[2] + " " + job.text() + "\n";
                service.getOutputStream().write(call.getBytes(StandardCharsets.UTF_8));
                service.getInputStream().readAllBytes();
              }
            });
    Thread.currentThread().join();
  }
}
