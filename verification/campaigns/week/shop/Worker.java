import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Delivery;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The Java worker. worker.py describes a job; this worker's queues have no invalid ones. */
final class Worker {
  public static void main(String[] arguments) throws IOException {
    BlipMQ broker =
        BlipMQ.connect(
            ConnectOptions.to("blip://" + System.getenv("BLIPMQ_ADDR"))
                .withApiKey(System.getenv("BLIPMQ_API_KEY")));
    List<Listening> listeners = new ArrayList<>();
    for (String queue : System.getenv("SHOP_QUEUES").split(" ")) {
      listeners.add(
          broker
              .subscribe(queue, SubscribeOptions.group("workers").forJobs())
              .listen(
                  Thread::startVirtualThread,
                  ListenOptions.concurrent(3),
                  job -> work(broker, job)));
    }
    Runnable stop =
        () -> {
          listeners.forEach(Listening::close);
          broker.close();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(stop));
    Files.createFile(Path.of("ready", System.getenv("SHOP_PROCESS")));
    listeners.forEach(listener -> listener.ended().join());
  }

  private static void work(BlipMQ broker, Delivery job) throws IOException, InterruptedException {
    String text = job.text();
    String[] words = text.split(" ", 4);
    String name = ",\"job\":\"" + words[0] + "\"";
    record("start", name + ",\"size\":" + text.length());
    TimeUnit.MILLISECONDS.sleep(Long.parseLong(words[2]));
    String outcome = "failed";
    try {
      if (Files.exists(Path.of("down", words[1]))) {
        throw new IOException(words[0] + " cannot reach " + words[1]);
      }
      broker.reply(job, Message.of("receipt for " + words[0])).join();
      outcome = "done";
    } finally {
      record("end", name + ",\"outcome\":\"" + outcome + "\"");
    }
  }

  private static void record(String event, String fields) throws IOException {
    BigDecimal now = BigDecimal.valueOf(System.currentTimeMillis(), 3);
    Files.writeString(
        Path.of("ledger.jsonl"),
        "{\"event\":\"%s\",\"at\":%s,\"by\":\"%s\"%s}\n"
            .formatted(event, now, System.getenv("SHOP_PROCESS"), fields),
        StandardOpenOption.APPEND);
  }
}
