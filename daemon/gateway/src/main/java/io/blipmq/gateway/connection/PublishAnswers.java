package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.PublishBatcher;
import io.blipmq.core.topic.BatchListener;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.SplitBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a connection's unanswered publishes, and answers them in arrival order unless an answer
 * opts out of that order. Used on the connection's event loop; only the engine calls an {@link
 * Answer} from other threads.
 *
 * <p>Publishes that are {@linkplain #batch batched} wait for {@link #flush}. A protocol calls that
 * before it handles another kind of request, and when it has read all its input.
 *
 * <p>It provides backpressure: reading stops while the unanswered publishes exceed the limits.
 * {@link Pacing} may delay a confirmation.
 */
public final class PublishAnswers {
  private final Mailbox mailbox;
  private final ReadGate gate;
  private final Pacing.Publisher pacing;
  private final long maxBytes;
  private final int maxCount;
  private final ArrayDeque<Answer> unanswered = new ArrayDeque<>(2);

  private final PublishBatcher batcher = new PublishBatcher(new BatchOwner());
  private @Nullable BiFunction<String, Message, Answer> lateAnswers;
  private @Nullable PublishedTopics topics;
  private long bytes;

  /** Whether a publish call is on the stack. An outcome known by then skips the mailbox. */
  private boolean publishing;

  /**
   * Creates the tracker.
   *
   * @param mailbox its owner must call {@link #write} after reading it
   * @param maxCount how many publishes may be unanswered before reading stops
   */
  PublishAnswers(
      GatewayServices services,
      ReadGate gate,
      Mailbox mailbox,
      ChannelExecutor executor,
      int maxCount) {
    this.pacing = services.connections().pacing().publisher(mailbox, executor);

    this.mailbox = mailbox;
    this.gate = gate;
    this.maxBytes = services.limits().maxUnconfirmedBytes();
    this.maxCount = maxCount;
  }

  /**
   * The answer to one publish. The engine reports the outcome to it on any thread. It then passes
   * through the mailbox to the event loop, which writes it after the earlier answers.
   */
  public abstract static class Answer extends Mailbox.Letter implements PublishListener {
    private final PublishAnswers answers;
    private final int bytes;
    private final boolean inTurn;
    private @Nullable BrokerTopic topic;
    private boolean known;

    /** Unlike {@code known}, this is set at once, and also after the connection has closed. */
    private volatile boolean decided;

    private volatile @Nullable CompletableFuture<Boolean> awaited;
    private @Nullable ErrorCode refusal;
    private String text = "";

    /**
     * Creates the answer for a new publish.
     *
     * @param bytes its share of the connection's unconfirmed bytes
     * @param inTurn whether it waits for the earlier answers
     */
    protected Answer(PublishAnswers answers, int bytes, boolean inTurn) {
      this.answers = answers;
      this.bytes = bytes;
      this.inTurn = inTurn;
    }

    /** Writes the answer. Called on the event loop. */
    protected abstract void write();

    /** Whether the client is told of a refusal. If not, the log reports the message as dropped. */
    protected boolean tellsClient() {
      return true;
    }

    /** Why the publish was refused; null if it was not. */
    protected final @Nullable ErrorCode refusal() {
      return refusal;
    }

    /** Returns the refusal's text for the publisher; empty if it was not refused. */
    protected final String text() {
      return text;
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      answered();
    }

    @Override
    public final void refused(ErrorCode code, String message) {
      refusal = code;
      text = message;
      answered();
    }

    /** Signals that the outcome is known. Any thread. */
    protected final void answered() {
      decided = true;
      CompletableFuture<Boolean> future = awaited;
      if (future != null) {
        future.complete(true);
      }
      if (answers.mailbox.inEventLoop() && answers.publishing) {
        answers.known(this);
      } else {
        answers.mailbox.post(this);
      }
    }

    @Override
    protected final void read() {
      answers.known(this);
    }
  }

  /**
   * Sets the factory of answers for messages that were batched without an answer, and then have to
   * wait or are refused.
   */
  public void lateAnswers(BiFunction<String, Message, Answer> source) {
    lateAnswers = source;
  }

  /** Has each {@link #flush} bring the connection's counts as a publisher up to date. */
  void count(PublishedTopics published) {
    topics = published;
    published.countInBatches();
  }

  /** Sets the options of the publishes that are batched from now on. */
  public void batchOptions(Durability atLeast, long deadlineNanos, Routing routing) {
    publishing = true;
    batcher.options(atLeast, deadlineNanos, routing);
    publishing = false;
  }

  /**
   * Adds a publish to the current batch.
   *
   * @param answer null for a QoS 0 message that needs no confirmation; see {@link #lateAnswers}
   * @throws BlipException.InvalidRequest if the routing names a partition that does not exist
   */
  public void batch(BrokerTopic topic, Message message, @Nullable Answer answer) {
    publishing = true;
    try {
      batcher.add(topic, message, answer);
    } finally {
      publishing = false;
    }
    if (answer != null) {
      answer.topic = topic;
      track(answer);
    }
  }

  /** Adds a message that is marked as retained, and becomes the value of its name. */
  public void batchRetained(BrokerTopic topic, Message value, Answer answer) {
    publishing = true;
    try {
      batcher.addRetained(topic, value, answer);
    } finally {
      publishing = false;
    }
    answer.topic = topic;
    track(answer);
  }

  /** Adds a QoS 0 message for which {@link PublishedTopics#unlessLight} has found no topic. */
  public void batchLight(BrokerAccess broker, String topic, Message message) {
    publishing = true;
    batcher.addLight(broker, topic, message);
    publishing = false;
  }

  /**
   * Adds a publish that the protocol answers itself; see {@link PublishBatcher#addAll}. It does not
   * count as unanswered here.
   */
  public void batch(
      BrokerTopic topic, List<Message> unit, PublishListener listener, boolean inTransaction) {
    batcher.addAll(topic, unit, listener, inTransaction);
    publishing = false;
  }

  /** Publishes the current batch. */
  public void flush() {
    if (topics != null) {
      topics.countComing();
    }
    publishing = true;
    batcher.flush();
    publishing = false;
  }

  /** Discards the batched publishes, because the client is disconnected and will resend them. */
  public void stop() {
    batcher.stop();
  }

  private final class BatchOwner implements PublishBatcher.Owner {
    @Override
    public PublishListener listenerFor(String topic, Message message) {
      Answer answer = Objects.requireNonNull(lateAnswers).apply(topic, message);
      track(answer);
      return answer;
    }

    @Override
    public void published() {
      end();
      publishing = true;
    }
  }

  /** Publishes messages. The listener must forward the outcome to the answer. */
  public void publish(
      BrokerTopic topic, Publication publication, Answer answer, PublishListener listener) {
    answer.topic = topic;
    begin(answer);
    try {
      topic.publish(publication, listener);
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
    }
    end();
  }

  /** Publishes a batch that the engine may accept in part. */
  public <A extends Answer & BatchListener> void publishBatch(
      BrokerTopic topic, Publication batch, boolean unit, A answer) {
    ((Answer) answer).topic = topic;
    begin(answer);
    try {
      topic.publishBatch(batch, unit, answer);
    } catch (BlipException e) {
      answer.refused(e.code(), String.valueOf(e.getMessage()));
    }
    end();
  }

  /** Publishes a batch whose messages have names; see {@link SplitBatch#publishToNames}. */
  public <A extends Answer & BatchListener> void publishToNames(
      Function<String, BrokerTopic> topicOf, Publication batch, A answer) {
    begin(answer);
    try {
      ((Answer) answer).topic = SplitBatch.publishToNames(topicOf, batch, answer);
    } catch (BlipException e) {
      answer.refused(e.code(), String.valueOf(e.getMessage()));
    }
    end();
  }

  /** Refuses a publish before it reaches the engine. */
  public void refuse(Answer answer, BlipException reason) {
    begin(answer);
    answer.refused(reason.code(), String.valueOf(reason.getMessage()));
    end();
  }

  /** Queues another kind of answer behind the unanswered publishes. */
  public void add(Answer answer) {
    begin(answer);
    known(answer);
    end();
  }

  /** Returns whether all publishes have been answered. */
  public boolean isEmpty() {
    return unanswered.isEmpty();
  }

  /**
   * Returns a future that completes, on any thread, once the engine has stored or refused all
   * publishes so far. It never does if {@link #stop} has discarded one. Call it once.
   */
  public CompletableFuture<Void> decided() {
    List<CompletableFuture<Boolean>> open = new ArrayList<>();
    for (Answer answer : unanswered) {
      var future = new CompletableFuture<Boolean>();
      answer.awaited = future;
      if (answer.topic != null && !answer.decided) {
        open.add(future);
      }
    }
    return CompletableFuture.allOf(open.toArray(CompletableFuture<?>[]::new));
  }

  private void begin(Answer answer) {
    flush();
    track(answer);
    publishing = true;
  }

  private void track(Answer answer) {
    if (answer.inTurn) {
      unanswered.add(answer);
    }
    bytes += answer.bytes;
  }

  private void end() {
    publishing = false;
    write();
    if (bytes > maxBytes || unanswered.size() > maxCount) {
      gate.close(ReadGate.Reason.UNCONFIRMED);
    }
  }

  private void known(Answer answer) {
    answer.known = true;
    if (!answer.inTurn) {
      write(answer);
    }
  }

  private void write(Answer answer) {
    bytes -= answer.bytes;
    ErrorCode refusal = answer.refusal;
    if (refusal != null && answer.tellsClient()) {
      gate.connection().refused(Cause.of(refusal), answer.text);
    } else if (refusal != null) {
      gate.connection().dropped(Cause.of(refusal), answer.text);
    }
    answer.write();
  }

  /** Writes the answers that are ready and next in order. */
  public void write() {
    Answer answer = unanswered.peekFirst();
    BrokerTopic allowed = null;
    while (answer != null && answer.known) {
      BrokerTopic topic = answer.topic;
      if (topic != null && topic != allowed && answer.refusal == null) {
        if (pacing.holds(topic)) {
          break;
        }
        allowed = topic;
      }
      unanswered.removeFirst();
      write(answer);
      answer = unanswered.peekFirst();
    }
    pacing.written();
    if (bytes <= maxBytes / 2 && unanswered.size() <= maxCount / 2) {
      gate.open(ReadGate.Reason.UNCONFIRMED);
    }
  }
}
