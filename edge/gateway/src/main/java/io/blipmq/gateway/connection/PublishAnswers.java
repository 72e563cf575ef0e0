package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.core.topic.BatchListener;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.connection.config.Limits;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The publishes of one connection that are not answered yet. They are answered in the order in
 * which they came, but for those whose answer does not wait for its turn. On the connection's event
 * loop; only the engine calls an {@link Answer} from any thread.
 *
 * <p>Back pressure: while there are more unanswered publishes than the limits allow, nothing is
 * read from the connection.
 */
public final class PublishAnswers {
  private final Mailbox mailbox;
  private final ReadGate gate;
  private final long maxBytes;
  private final int maxCount;
  private final ArrayDeque<Answer> unanswered = new ArrayDeque<>(2);
  private long bytes;

  /** Whether a publish call is on the stack: what it answers at once is not worth a letter. */
  private boolean publishing;

  /**
   * No publish is unanswered.
   *
   * @param mailbox whose owner calls {@link #write} when letters have been read
   * @param maxCount how many publishes may be unanswered before reading stops
   */
  PublishAnswers(Limits limits, ReadGate gate, Mailbox mailbox, int maxCount) {
    this.mailbox = mailbox;
    this.gate = gate;
    this.maxBytes = limits.maxUnconfirmedBytes();
    this.maxCount = maxCount;
  }

  /**
   * The answer to one publish: first the engine's listener, then a letter to the connection, which
   * writes it when its turn has come. The mailbox orders the two.
   */
  public abstract static class Answer extends Mailbox.Letter implements PublishListener {
    private final PublishAnswers answers;
    private final int bytes;
    private final boolean inTurn;
    private boolean known;
    private @Nullable ErrorCode refusal;
    private String text = "";

    /**
     * The answer to a publish that is about to begin.
     *
     * @param bytes what it holds of the connection's unconfirmed bytes
     * @param inTurn whether it waits for the answers before it
     */
    protected Answer(PublishAnswers answers, int bytes, boolean inTurn) {
      this.answers = answers;
      this.bytes = bytes;
      this.inTurn = inTurn;
    }

    /** Writes it; on the event loop. */
    protected abstract void write();

    /** Whether the client learns of a refusal. If not, the log calls the message dropped. */
    protected boolean tellsClient() {
      return true;
    }

    /** Why the publish was refused; null if it was not. */
    protected final @Nullable ErrorCode refusal() {
      return refusal;
    }

    /** What the publisher can do about the refusal; empty if there is none. */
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

    /** The outcome is there. Any thread. */
    protected final void answered() {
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

  /** Hands messages to the engine, which tells the listener; that one passes on to the answer. */
  public void publish(
      Partition partition, Publication publication, Answer answer, PublishListener listener) {
    begin(answer);
    try {
      partition.topic().publish(partition, publication, listener);
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
    }
    end();
  }

  /** Hands messages to the engine that it may accept in part. */
  public <A extends Answer & BatchListener> void publishBatch(
      BrokerTopic topic, Publication batch, boolean unit, A answer) {
    begin(answer);
    try {
      topic.publishBatch(batch, unit, answer);
    } catch (BlipException e) {
      answer.refused(e.code(), String.valueOf(e.getMessage()));
    }
    end();
  }

  /** Answers a publish that does not get to the engine. */
  public void refuse(Answer answer, BlipException reason) {
    begin(answer);
    answer.refused(reason.code(), String.valueOf(reason.getMessage()));
    end();
  }

  /** Writes something when all publishes before it are answered. */
  public void add(Answer answer) {
    begin(answer);
    known(answer);
    end();
  }

  /** Whether there are none. */
  public boolean isEmpty() {
    return unanswered.isEmpty();
  }

  private void begin(Answer answer) {
    if (answer.inTurn) {
      unanswered.add(answer);
    }
    bytes += answer.bytes;
    publishing = true;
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

  /** Writes the answers whose turn has come. */
  public void write() {
    Answer answer = unanswered.peekFirst();
    while (answer != null && answer.known) {
      unanswered.removeFirst();
      write(answer);
      answer = unanswered.peekFirst();
    }
    if (bytes <= maxBytes / 2 && unanswered.size() <= maxCount / 2) {
      gate.open(ReadGate.Reason.UNCONFIRMED);
    }
  }
}
