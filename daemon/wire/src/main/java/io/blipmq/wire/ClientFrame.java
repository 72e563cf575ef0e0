package io.blipmq.wire;

import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A frame that a version 2 client sends. PUBLISH is not among them, because {@link PublishEncoder}
 * and {@link PublishDecoder} process it message by message.
 */
public sealed interface ClientFrame {
  /** The first frame of a connection, in both versions. */
  record Hello(int version) implements ClientFrame {}

  record Auth(String apiKey) implements ClientFrame {}

  /** Asks the other side for a PONG. */
  record Ping() implements ClientFrame, ServerFrame {}

  /** Answers a PING, with its correlation id. */
  record Pong() implements ClientFrame, ServerFrame {}

  /**
   * Creates or joins a subscription.
   *
   * @param options the options; the credit replaces their prefetch
   * @param creditMessages how many deliveries the server may send initially, 0 or more
   * @param creditBytes how many payload bytes it may send initially; 0 for no limit
   * @param reportsProgress whether the client sends PROGRESS when it starts on a delivery
   * @param resumes whether the consumer had an earlier connection. Its group must then exist;
   *     without a group, the start position applies only to partition 0, and the others start at
   *     latest
   * @param running the deliveries that the client has from an earlier connection; empty if it
   *     cannot carry any over, and expects the short form of SUBSCRIBED
   * @param worker the name of the client's process; empty for none
   * @param bookmark present if the client understands {@link ServerFrame.Notice}: the bookmark to
   *     resume from, which replaces the start position, or an empty string
   * @param hearsAges whether the client wants the age of each message that has a TTL
   * @param readsLight whether the client takes cursors that last for one frame
   * @param readsNames whether the client takes the cursors of pattern topics, whose messages carry
   *     their names
   */
  record Subscribe(
      String pattern,
      SubscribeOptions options,
      int creditMessages,
      int creditBytes,
      boolean reportsProgress,
      boolean resumes,
      Optional<List<Running>> running,
      String worker,
      boolean hearsCancels,
      Optional<String> bookmark,
      boolean hearsAges,
      boolean readsLight,
      boolean readsNames)
      implements ClientFrame {
    /** Creates the frame for a client that carries no deliveries over. */
    public Subscribe(
        String pattern,
        SubscribeOptions options,
        int creditMessages,
        int creditBytes,
        boolean reportsProgress,
        boolean resumes) {
      this(
          pattern,
          options,
          creditMessages,
          creditBytes,
          reportsProgress,
          resumes,
          Optional.empty(),
          "",
          false,
          Optional.empty(),
          false,
          false,
          false);
    }

    /** Returns this frame for a client that reads the names of a pattern topic. */
    public Subscribe withNames() {
      return new Subscribe(
          pattern,
          options,
          creditMessages,
          creditBytes,
          reportsProgress,
          resumes,
          running,
          worker,
          hearsCancels,
          bookmark,
          hearsAges,
          readsLight,
          true);
    }

    /** Creates the frame for a client that sends no PROGRESS. */
    public Subscribe(
        String pattern, SubscribeOptions options, int creditMessages, int creditBytes) {
      this(pattern, options, creditMessages, creditBytes, false, false);
    }
  }

  /** A delivery that a client is still working on. */
  record Running(String topic, int partition, long offset, int attempt) {}

  /** Allows the server to send this many more messages and bytes. */
  record Credit(int subscription, int messages, int bytes) implements ClientFrame {}

  /**
   * Acknowledges deliveries.
   *
   * @param through whether to acknowledge everything up to each range's {@code to}, instead of only
   *     the ranges
   */
  record Ack(int subscription, boolean through, List<Range> ranges) implements ClientFrame {
    public Ack {
      ranges = List.copyOf(ranges);
    }
  }

  /** Returns deliveries to the server; the reason may be empty. */
  record Return(int subscription, Action action, List<Range> ranges, String reason)
      implements ClientFrame {
    public Return {
      ranges = List.copyOf(ranges);
    }

    /** Creates the frame without a reason. */
    public Return(int subscription, Action action, List<Range> ranges) {
      this(subscription, action, ranges, "");
    }
  }

  /** Reports what a consumer is doing with its deliveries. It also serves as a heartbeat. */
  record Progress(int subscription, Kind kind, Duration time, List<Range> ranges)
      implements ClientFrame {
    public Progress {
      ranges = List.copyOf(ranges);
    }

    /** The kind of report. */
    public enum Kind {
      /** The program has started on the deliveries in the ranges. */
      STARTED(0),
      /** Extends the ack deadline of the ranges by the given time. */
      EXTEND(1),
      /** Extends started deliveries for up to the given time, as long as the client is alive. */
      EXTEND_UP_TO(2),
      /** Gives back the credit and the deliveries that have not been started. */
      RELEASE(3),
      /** Like {@link #STARTED}, but also ends the extensions that applied while they waited. */
      RESTART(4);

      private final int code;

      Kind(int code) {
        this.code = code;
      }

      int code() {
        return code;
      }
    }
  }

  /** Moves a subscription to another position. */
  record Seek(int subscription, StartPosition position) implements ClientFrame {}

  /** Settles everything in a partition before an offset. */
  record Commit(int subscription, Settlement.Commit what) implements ClientFrame {}

  /** Asks for a subscription's positions; the answer is a {@link StatsReply}. */
  record Positions(int subscription) implements ClientFrame {}

  /** Detaches this consumer. */
  record Unsubscribe(int subscription) implements ClientFrame {}

  record SubscriptionDelete(String pattern, String group) implements ClientFrame {}

  record TopicCreate(String topic, TopicOptions options) implements ClientFrame {}

  record TopicAlter(String topic, TopicOptions options) implements ClientFrame {}

  record TopicDelete(String topic) implements ClientFrame {}

  /** Asks for the statistics of the broker, of one topic or of all topics. */
  record Stats(What what, String topic) implements ClientFrame {
    /** The scope of the request. */
    public enum What {
      BROKER(0),
      TOPICS(1),
      TOPIC(2);

      private final int code;

      What(int code) {
        this.code = code;
      }

      int code() {
        return code;
      }
    }
  }

  /** Resends dead letters to their original topic. */
  record Resend(String topic, String group) implements ClientFrame {}

  /** Cancels the delayed messages of a topic that have this key. */
  record DelayedCancel(String topic, String key) implements ClientFrame {}

  /**
   * Invokes an operation by name; the answer is a {@link ServerFrame.Result}. A broker refuses an
   * unknown operation and keeps the connection open.
   */
  record Call(String operation, Tags arguments) implements ClientFrame {}

  /** A range of offsets of one cursor, including both ends. */
  record Range(int cursor, long from, long to) {}

  /** What the server does with returned deliveries. */
  sealed interface Action {
    /** Retries after the delay, or after the subscription's backoff if the delay is empty. */
    record Retry(Optional<Duration> delay) implements Action {}

    /** Makes the messages dead letters without another attempt. */
    record GiveUp() implements Action {}
  }
}
