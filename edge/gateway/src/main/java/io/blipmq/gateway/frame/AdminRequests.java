package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Position;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicStats;
import io.blipmq.api.Topics;
import io.blipmq.core.Broker;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Audit;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import io.blipmq.wire.StatsReply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Topics and statistics. On the connection's event loop; what may take long is done by a virtual
 * thread, one request of a connection at a time.
 */
final class AdminRequests {
  /** Requests that may wait for the one that is being done. */
  private static final int MOST_WAITING = 64;

  /** Topics and subscriptions in one frame, which keeps it well below its limit. */
  private static final int MOST_ENTRIES = 4_000;

  private static final int PAGE_TOPICS = 1_000;

  private final Broker broker;
  private final OutboundBuffer outbound;
  private final Mailbox mailbox;
  private final Audit audit;
  private final ClientConnection connection;
  private final ArrayDeque<Slow> waiting = new ArrayDeque<>(1);
  private boolean running;

  AdminRequests(GatewayServices services, ConnectionParts parts, Mailbox mailbox) {
    this.broker = services.broker();
    this.audit = services.audit();
    this.outbound = parts.outbound();
    this.connection = ClientConnection.of(parts.ctx().channel());
    this.mailbox = mailbox;
  }

  void handle(long correlationId, ClientFrame.SubscriptionDelete frame) {
    broker.admin().deleteGroup(frame.pattern(), frame.group());
    Audited answer =
        new Audited(
            correlationId, "group.deleted", frame.pattern(), Map.of("group", frame.group()));
    broker.afterRecorded(frame.pattern(), frame.group(), answer);
  }

  void handle(long correlationId, ClientFrame.TopicCreate frame) {
    boolean there = broker.hasTopic(frame.topic());
    broker.admin().create(frame.topic(), frame.options());
    broker.afterRecorded(
        frame.topic(),
        there
            ? ok(correlationId)
            : new Audited(correlationId, "topic.created", frame.topic(), Map.of()));
  }

  void handle(long correlationId, ClientFrame.TopicAlter frame) {
    broker.admin().alter(frame.topic(), frame.options());
    broker.afterRecorded(
        frame.topic(), new Audited(correlationId, "topic.altered", frame.topic(), Map.of()));
  }

  void handle(long correlationId, ClientFrame.TopicDelete frame) {
    broker.admin().delete(frame.topic());
    broker.afterRecorded(
        frame.topic(), new Audited(correlationId, "topic.deleted", frame.topic(), Map.of()));
  }

  void handle(long correlationId, ClientFrame.Stats frame) {
    Work work =
        switch (frame.what()) {
          case BROKER -> topics -> List.of(StatsReply.of(broker.stats()));
          case TOPICS -> new TopicPages();
          case TOPIC -> topics -> replies(List.of(topics.describe(frame.topic())), true);
        };
    slowly(new Slow(correlationId, work));
  }

  /** All topics, one page for each run. */
  private final class TopicPages implements Work {
    private String after = "";
    private boolean more;

    @Override
    public List<ServerFrame> run(Topics topics) {
      more = false;
      List<TopicStats> page = broker.topics("", after, PAGE_TOPICS);
      more = page.size() == PAGE_TOPICS;
      after = more ? page.getLast().name() : after;
      return replies(page, !more);
    }

    @Override
    public boolean hasMore() {
      return more;
    }
  }

  /** Starts the next request, or the next page once the peer has read enough of the last one. */
  void writable() {
    if (!running
        && !waiting.isEmpty()
        && (outbound.writable() || !waiting.getFirst().work.hasMore())) {
      running = true;
      Thread.startVirtualThread(waiting.getFirst());
    }
  }

  void handle(long correlationId, ClientFrame.Resend frame) {
    slowly(
        new Slow(
            correlationId,
            topics -> {
              long resent = topics.resendDeadLetters(frame.topic(), frame.group());
              if (resent > 0) {
                audit.changed(
                    connection,
                    "dead_letters.resent",
                    frame.topic(),
                    Map.of("group", frame.group(), "count", resent));
              }
              return List.of(new ServerFrame.Ok(resent));
            }));
  }

  void handle(long correlationId, ClientFrame.DelayedCancel frame) {
    slowly(
        new Slow(
            correlationId,
            topics -> {
              long cancelled = topics.cancelDelayed(frame.topic(), frame.key());
              if (cancelled > 0) {
                audit.changed(
                    connection,
                    "delayed.cancelled",
                    frame.topic(),
                    Map.of("key", frame.key(), "count", cancelled));
              }
              return List.of(new ServerFrame.Ok(cancelled));
            }));
  }

  void call(long correlationId, Access access, ClientFrame.Call frame) {
    Calls calls = new Calls(broker, access, audit, connection);
    slowly(new Slow(correlationId, topics -> calls.answer(frame)));
  }

  /** A consumer has moved its subscription, which others may share if it has a name. */
  void moved(ConsumerState consumer, StartPosition to) {
    Subscription subscription = consumer.subscription();
    if (subscription.named()) {
      Map<String, ?> detail = Map.of("group", subscription.name(), "from", to.text());
      consumer.afterRecorded(
          new Audited(0, "group.moved", subscription.pattern(), detail) {
            // The seek has an answer of its own.
            @Override
            protected void read() {
              note();
            }
          });
    }
  }

  /** Audits a change with its outcome, and then answers it. */
  private class Audited extends RecordedAnswer {
    private final String action;
    private final String target;
    private final Map<String, ?> detail;

    Audited(long correlationId, String action, String target, Map<String, ?> detail) {
      super(mailbox, outbound, correlationId, new ServerFrame.Ok(0));
      this.action = action;
      this.target = target;
      this.detail = detail;
    }

    final void note() {
      BlipException failure = failure();
      if (failure == null) {
        audit.changed(connection, action, target, detail);
      } else {
        audit.failed(connection, action, target, detail, failure);
      }
    }

    @Override
    protected void read() {
      note();
      super.read();
    }
  }

  private RecordedAnswer ok(long correlationId) {
    return new RecordedAnswer(mailbox, outbound, correlationId, new ServerFrame.Ok(0));
  }

  private static List<ServerFrame> replies(List<TopicStats> topics, boolean last) {
    List<ServerFrame> replies = new ArrayList<>();
    int from = 0;
    int entries = 0;
    for (int i = 0; i < topics.size(); i++) {
      entries +=
          1
              + topics.get(i).partitions().size()
              + topics.get(i).subscriptions().stream().mapToInt(AdminRequests::entries).sum();
      if (entries >= MOST_ENTRIES && i + 1 < topics.size()) {
        replies.add(StatsReply.of(false, topics.subList(from, i + 1)));
        from = i + 1;
        entries = 0;
      }
    }
    replies.add(StatsReply.of(last, topics.subList(from, topics.size())));
    return replies;
  }

  private static int entries(SubscriptionStats subscription) {
    return 1 + subscription.positions().size();
  }

  /** Answers at once, so in the order of what the client has said. */
  void positions(long correlationId, List<Position> positions) {
    int from = 0;
    do {
      int to = Math.min(from + MOST_ENTRIES, positions.size());
      boolean last = to == positions.size();
      StatsReply reply = StatsReply.positions(last, positions.subList(from, to));
      ServerFrameEncoder.encode(outbound.buffer(), correlationId, reply);
      from = to;
    } while (from < positions.size());
  }

  private void slowly(Slow request) {
    if (waiting.size() > MOST_WAITING) {
      throw new BlipException.QueueFull(
          "more than " + MOST_WAITING + " such requests of this connection; wait for answers");
    }
    waiting.addLast(request);
    writable();
  }

  private interface Work {
    List<? extends ServerFrame> run(Topics topics);

    /** Whether it is to run again, for a further part of its answer. */
    default boolean hasMore() {
      return false;
    }
  }

  /** A request that is done elsewhere and answered by the event loop. */
  private final class Slow extends Mailbox.Letter implements Runnable {
    private final long correlationId;
    private final Work work;
    private List<? extends ServerFrame> answers = List.of();

    Slow(long correlationId, Work work) {
      this.correlationId = correlationId;
      this.work = work;
    }

    @Override
    public void run() {
      try {
        answers = work.run(broker.admin());
      } catch (BlipException e) {
        answers = List.of(new ServerFrame.Nack(e.code().number(), String.valueOf(e.getMessage())));
      } catch (RuntimeException e) {
        answers = List.of(new ServerFrame.Nack(ErrorCode.STORAGE_FAILED.number(), "failed: " + e));
      }
      mailbox.post(this);
    }

    @Override
    protected void read() {
      if (!work.hasMore()) {
        waiting.removeFirst();
      }
      for (ServerFrame answer : answers) {
        if (answer instanceof ServerFrame.Nack(int code, String text)) {
          Nacks.write(outbound, correlationId, code, text);
        } else if (correlationId != 0 || !(answer instanceof ServerFrame.Ok)) {
          ServerFrameEncoder.encode(outbound.buffer(), correlationId, answer);
        }
      }
      outbound.flush();
      running = false;
      writable();
    }
  }
}
