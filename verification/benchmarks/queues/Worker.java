import io.blipmq.api.BlipMQ;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;

/** The Java worker of full_broker.py. Its arguments are the address and the result's length. */
final class Worker {
  private Worker() {}

  public static void main(String[] arguments) throws InterruptedException {
    BlipMQ broker = BlipMQ.connect(arguments[0]);
    String format = "%-" + arguments[1] + "s";
    broker
        .subscribe("jobs", SubscribeOptions.group("workers").forJobs())
        .listen(
            Thread::startVirtualThread,
            ListenOptions.concurrent(4),
            job -> {
              String number = job.text().substring(0, job.text().indexOf(' '));
              System.out.println("ran " + number);
              broker.reply(job, Message.of(format.formatted(number))).join();
            });
    Thread.currentThread().join();
  }
}
