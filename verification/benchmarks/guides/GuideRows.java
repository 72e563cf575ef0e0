import com.sun.management.OperatingSystemMXBean;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.TlsOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicOptions;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Runs one row of guide_figures.py: the calls that the guides show, or the same calls of a peer.
 * The arguments are the row and a port on the loopback. A row's name is a product and its
 * variations, joined by hyphens.
 *
 * <p>Each line of input starts a turn of that many seconds. After it, the program prints the rate
 * and its own processor time for each message. It exits with 1 unless exactly as many messages
 * arrived as were sent.
 */
public class GuideRows {
  /**
   * Every product gets the same array for each message. Vert.x copies it; the other buses do not.
   */
  static final byte[] BODY = new byte[Integer.getInteger("bytes", 256)];

  static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** The server's certificate, if it uses TLS. */
  private static final String CERTIFICATE = System.getProperty("certificate", "");

  private static final int PUBLISHERS = Integer.getInteger("publishers", 1);
  private static final long HANDLER_NANOS = 1_000_000L * Integer.getInteger("handlerMillis", 0);

  /** How far the publishers may run ahead. Some peers have no backpressure of their own. */
  private static final int MAX_AHEAD = HANDLER_NANOS == 0 ? 4000 : 50;

  private static final int SENDS_PER_CLOCK_READ = 50;
  private static final int IDLE_REQUESTERS = 1000;
  private static final int IDLE_CONNECTIONS = 100;

  /**
   * The number of topics in a row with "topics". A row with "new" has one for each message. The
   * subscriber reads them with one pattern, which a row with "pattern" declares as a topic.
   */
  private static final int TOPICS = 1000;

  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong received = new AtomicLong();
  final String topic =
      "t" + System.nanoTime() + "x".repeat(Math.max(0, Integer.getInteger("nameBytes", 20) - 20));
  final List<String> row;
  final String address;
  final boolean hasManyTopics;
  private int nextName;

  GuideRows(String name, String port) {
    row = List.of(name.split("-"));
    hasManyTopics = row.contains("topics") || row.contains("new");
    address = "127.0.0.1:" + port;
  }

  public static void main(String[] arguments) {
    new GuideRows(arguments[0], arguments[1]).runAndExit();
  }

  final void runAndExit() {
    int status = 1;
    try {
      takeTurns();
      status = 0;
    } catch (Exception | LinkageError e) {
      e.printStackTrace();
    }
    System.exit(status);
  }

  /** Subscribes, and returns the call that sends one message. */
  Callable<?> sender() throws Exception {
    return switch (row.getFirst()) {
      case "jdk" -> submissionPublisher();
      case "bus" -> embedded(BlipMQ.open());
      case "journal" -> embedded(BlipMQ.open(EmbeddedOptions.journaled(Path.of("data"))));
      case "remote" -> blipMq(connect(), connect());
      default -> throw new IllegalArgumentException("unknown product " + row.getFirst());
    };
  }

  private void takeTurns() throws Exception {
    Callable<?> send = sender();
    var system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    ExecutorService others = Executors.newCachedThreadPool();
    for (String seconds = IO.readln(); seconds != null; seconds = IO.readln()) {
      long cpuNanos = system.getProcessCpuTime();
      long before = sent.get();
      long beganNanos = System.nanoTime();
      long endNanos = beganNanos + (long) (Double.parseDouble(seconds) * 1e9);
      List<Future<?>> publishers = new ArrayList<>();
      for (int i = 1; i < PUBLISHERS; i++) {
        publishers.add(others.submit(() -> sendUntil(endNanos, send)));
      }
      sendUntil(endNanos, send);
      for (Future<?> publisher : publishers) {
        publisher.get();
      }
      awaitAll(sent.get());
      long count = sent.get() - before;
      double rate = count * 1e9 / (System.nanoTime() - beganNanos);
      double micros = (system.getProcessCpuTime() - cpuNanos) / 1e3 / count;
      System.out.println("turn " + rate + " " + micros);
    }
  }

  private void awaitAll(long sent) {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (received.get() < sent && System.nanoTime() - deadlineNanos < 0) {
      LockSupport.parkNanos(20_000);
    }
    if (received.get() != sent) {
      throw new IllegalStateException(received + " of " + sent + " messages arrived");
    }
  }

  private Void sendUntil(long endNanos, Callable<?> send) throws Exception {
    while (System.nanoTime() - endNanos < 0) {
      if (sent.get() - received.get() > MAX_AHEAD) {
        LockSupport.parkNanos(20_000);
        continue;
      }
      for (int i = 0; i < SENDS_PER_CLOCK_READ; i++) {
        send.call();
      }
      sent.addAndGet(SENDS_PER_CLOCK_READ);
    }
    return null;
  }

  /** Counts a message or a reply. */
  public Object count(Object message) {
    if (HANDLER_NANOS > 0) {
      LockSupport.parkNanos(HANDLER_NANOS);
    }
    received.incrementAndGet();
    return message;
  }

  private BlipMQ connect() {
    ConnectOptions plain = ConnectOptions.to(address);
    return BlipMQ.connect(
        CERTIFICATE.isEmpty()
            ? plain
            : plain.withTls(TlsOptions.defaults().withTrust(Path.of(CERTIFICATE))));
  }

  private Callable<?> embedded(BlipMQ bus) {
    return blipMq(bus, bus);
  }

  private Callable<?> blipMq(BlipMQ in, BlipMQ out) {
    boolean group = row.contains("group") || row.contains("request");
    String pattern = hasManyTopics ? topic + "/#" : topic;
    if (row.contains("pattern")) {
      in.topics().create(pattern, TopicOptions.defaults());
    }
    Consumer consumer = group ? in.subscribe(pattern, "workers") : in.subscribe(pattern);
    Supplier<Message> message =
        row.contains("qos0")
            ? () -> Message.builder(BODY).qos(QoS.AT_MOST_ONCE).build()
            : () -> Message.of(BODY);
    if (row.contains("request")) {
      listen(consumer, request -> in.reply(request, message.get()).join());
      Requester requester = row.contains("idle") ? besideIdleRequesters(out) : out.requester();
      return () -> count(requester.request(topic, message.get(), TIMEOUT));
    }
    listen(consumer, this::count);
    if (hasManyTopics) {
      Supplier<String> names = namesInTurn("/");
      return row.contains("async")
          ? () -> out.topic(names.get()).publishAsync(message.get())
          : () -> out.publish(names.get(), BODY);
    }
    if (row.contains("async")) {
      Topic handle = out.topic(topic);
      return () -> handle.publishAsync(message.get());
    }
    return () -> out.publish(topic, BODY);
  }

  final Supplier<String> namesInTurn(String separator) {
    if (row.contains("new")) {
      return () -> topic + separator + nextName++;
    }
    List<String> names = IntStream.range(0, TOPICS).mapToObj(n -> topic + separator + n).toList();
    return () -> {
      nextName = (nextName + 1) % TOPICS;
      return names.get(nextName);
    };
  }

  /** Uses a reply topic of its own, so that the idle requesters do not slow the other rows. */
  private Requester besideIdleRequesters(BlipMQ shared) {
    String replies = topic + "-replies";
    BlipMQ connection = shared;
    for (int i = 0; i < IDLE_REQUESTERS; i++) {
      if (row.contains("apart") && i % (IDLE_REQUESTERS / IDLE_CONNECTIONS) == 0) {
        connection = connect();
      }
      connection.requester(replies);
    }
    return shared.requester(replies);
  }

  private void listen(Consumer consumer, DeliveryListener handler) {
    if (row.contains("listen")) {
      consumer.listen(handler);
    } else {
      consumer.onMessage(handler);
    }
  }

  private Callable<?> submissionPublisher() {
    var bus = new SubmissionPublisher<byte[]>(Executors.newSingleThreadExecutor(), 32_768);
    bus.consume(this::count);
    return () -> bus.submit(BODY);
  }
}
