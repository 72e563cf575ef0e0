package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.TopicStats;
import io.blipmq.api.internal.BackgroundWork;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.TopicSummary;
import io.blipmq.core.explain.Report;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Query;
import io.blipmq.wire.JsonWriter;
import io.blipmq.wire.StatsFields;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Sends live statistics to the open consoles once a second, built once for each distinct view. Runs
 * on a background thread, which ends when the last console closes.
 */
final class LiveFigures {
  private static final Logger LOG = Logger.of(LiveFigures.class);
  private static final long PERIOD_NANOS = 1_000_000_000;
  private static final long FINDINGS_NANOS = 5 * PERIOD_NANOS;
  private static final byte[] DATA = "data: ".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] END = "\n\n".getBytes(StandardCharsets.US_ASCII);

  /** The streams of the open consoles. Guarded by this. */
  private final Set<LiveStream> open = new LinkedHashSet<>();

  /** Whether the sending thread is running. Guarded by this. */
  private boolean running;

  /** The number of findings and when it was computed; cached, because the checks are slow. */
  private record Findings(long count, long sinceNanos) {}

  private volatile Findings findings = new Findings(0, System.nanoTime() - FINDINGS_NANOS);

  /**
   * The topics that a console shows.
   *
   * @param topic the single topic to show; empty for a page of topics
   * @param prefix the prefix of the names on the page
   * @param busiest whether the page lists the busiest topics, instead of sorting by name
   */
  record View(String topic, String prefix, boolean busiest, Page page) {
    static View of(Query query) {
      query.allow(List.of("topics", "after", "limit", "topic", "sort"));
      String topic = query.text("topic").orElse("");
      if (!topic.isEmpty() && query.text("topics").isPresent()) {
        throw new BlipException.InvalidRequest(
            "the parameters topic and topics cannot be combined; use topic=NAME for one topic,"
                + " or topics=PREFIX for a list");
      }
      String sort = query.text("sort").orElse("name");
      boolean busiest = sort.equals("rate");
      if (!busiest && !sort.equals("name")) {
        throw new BlipException.InvalidRequest("sort is \"" + sort + "\"; use name or rate");
      }
      if (busiest && query.text("after").isPresent()) {
        throw new BlipException.InvalidRequest(
            "topics sorted by rate cannot be paged, because their order changes; omit"
                + " after, or sort by name");
      }
      return new View(topic, query.text("topics").orElse(""), busiest, Page.of(query));
    }

    List<TopicSummary> topics(Broker broker) {
      return busiest
          ? broker.summaries().busiest(prefix, page.limit())
          : broker.summaries().page(prefix, name -> true, page.after(), page.limit() + 1);
    }
  }

  /** Streams the statistics until the peer disconnects. */
  void follow(Exchange exchange) {
    View view = View.of(exchange.request().query());
    exchange.services().refuseIfGoingDown();
    LiveStream stream = new LiveStream(exchange, view, this);
    stream.begin();
    boolean first;
    synchronized (this) {
      open.add(stream);
      first = !running;
      running = true;
    }
    GatewayServices services = exchange.services();
    // If the thread is already running, send the new console its first update at once.
    BackgroundWork.start(first ? () -> run(services) : () -> tell(services, List.of(stream)));
  }

  synchronized void leave(LiveStream stream) {
    open.remove(stream);
  }

  /** Returns the open streams. If there are none, marks the sending thread as ended. */
  private synchronized List<LiveStream> present() {
    running = !open.isEmpty();
    return List.copyOf(open);
  }

  private void run(GatewayServices services) {
    long next = System.nanoTime();
    for (List<LiveStream> all = present(); !all.isEmpty(); all = present()) {
      tell(services, all);
      next = Math.max(next + PERIOD_NANOS, System.nanoTime());
      while (next - System.nanoTime() > 0) {
        LockSupport.parkNanos(next - System.nanoTime());
      }
    }
  }

  private long findings(Broker broker) {
    Findings known = findings;
    long now = System.nanoTime();
    if (now - known.sinceNanos() >= FINDINGS_NANOS) {
      Report report = broker.explainer().broker();
      known = new Findings(report.findings().size() + (long) report.more(), now);
      findings = known;
    }
    return known.count();
  }

  /** Sends one update. Only logs a failure, because the thread must go on for later updates. */
  private void tell(GatewayServices services, List<LiveStream> streams) {
    try {
      makeAndTell(services, streams);
    } catch (RuntimeException e) {
      LOG.error("event=live_figures_failed", e);
    }
  }

  private void makeAndTell(GatewayServices services, List<LiveStream> streams) {
    Instant now = Instant.now();
    BrokerStats stats = services.broker().stats();
    long lag = services.broker().lag();
    long wrong = findings(services.broker());
    // Build one event at a time: the events of many views together could fill the heap.
    streams.stream()
        .collect(Collectors.groupingBy(LiveStream::view))
        .forEach((view, readers) -> {
          JsonWriter json = new JsonWriter().raw(DATA).beginObject();
          json.name("at").value(now.toString()).name("broker").beginObject();
          json.fields(StatsFields.of(stats)).name("lag").value(lag);
          TopicJson.write(json, stats.rates());
          json.name("connections").value(services.stats().connections()).endObject();
          json.name("findings").value(wrong);
          if (view.topic().isEmpty()) {
            writeTopics(json, services.broker(), view);
          } else {
            // Every reader may watch, so all of them would see the same figures.
            writeTopic(json, services.broker(), readers.getFirst().admin(), view);
          }
          ByteBuffer event = json.endObject().raw(END).view();
          readers.forEach(stream -> stream.tell(event));
        });
  }

  private static void writeTopics(JsonWriter json, Broker broker, View view) {
    Consumer<TopicSummary> element = topic -> TopicJson.write(json, broker, topic);
    if (view.busiest()) {
      Page.writeBounded(json, "topics", view.topics(broker), element);
    } else {
      view.page().write(json, "topics", view.topics(broker), TopicSummary::name, element);
    }
  }

  private static void writeTopic(JsonWriter json, Broker broker, Administration admin, View view) {
    try {
      TopicStats topic = admin.describe(view.topic());
      admin.watchedTopicId(view.topic()).ifPresent(id -> json.name("topic_id").value((long) id));
      TopicJson.write(json.name("topic"), broker, topic, TopicSettings.unchanged());
      Page.writeBounded(
          json,
          "subscriptions",
          TopicJson.subscriptions(topic).stream().limit(view.page().limit()).toList(),
          new GroupJson(admin, json)::write);
    } catch (BlipException.TopicNotFound e) {
      // The topic may be created later.
    }
  }
}
