package io.blipmq.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.HdrHistogram.Histogram;

/** A connection that gets every message. */
final class LoadSubscriber extends LoadConnection {
  private final int topics;
  private final Histogram latency;

  /** The position that is expected next, for each publisher and topic. */
  private final long[] next;

  private final Gaps gaps = new Gaps();

  private long received;
  private long outOfOrder;
  private long duplicates;

  /** What one read brings was often sent with one write, and then counts as one. */
  private long sentNanos;

  private int sentTogether;
  private int usedCredit;

  LoadSubscriber(Dialect dialect, int bufferBytes, Histogram latency) throws IOException {
    super(dialect, bufferBytes);
    Plan.Shape shape = dialect.plan().shape();
    this.topics = shape.topics();
    this.next = new long[shape.publishers() * topics];
    this.latency = latency;
  }

  /** A message has come, with its payload there. */
  void arrived(ByteBuffer bytes, int payload) {
    long sent = bytes.getLong(payload);
    long id = bytes.getLong(payload + Long.BYTES);
    long number = id & LoadPublisher.NUMBERS;
    int publisher = (int) (id >>> LoadPublisher.NUMBER_BITS);
    int stream = topics == 1 ? publisher : publisher * topics + (int) (number % topics);
    long position = topics == 1 ? number : number / topics;
    if (position < next[stream]) {
      outOfOrder++;
      duplicates += gaps.fill(stream, position) ? 0 : 1;
    } else {
      if (position > next[stream]) {
        gaps.add(stream, next[stream], position);
      }
      next[stream] = position + 1;
    }
    received++;
    if (sent != sentNanos) {
      record();
      sentNanos = sent;
    }
    sentTogether++;
  }

  private void record() {
    if (sentTogether > 0) {
      latency.recordValueWithCount(Math.max(1, readNanos() - sentNanos), sentTogether);
      sentTogether = 0;
    }
  }

  /** Uses credit up; returns how much to grant again, which is 0 until it is worth a packet. */
  int useCredit(int messages, int worthwhile) {
    usedCredit += messages;
    int granted = usedCredit < worthwhile ? 0 : usedCredit;
    usedCredit -= granted;
    return granted;
  }

  @Override
  void receive() throws IOException {
    super.receive();
    record();
  }

  /** Messages that came, each counted once. */
  long received() {
    return received - duplicates;
  }

  long duplicates() {
    return duplicates;
  }

  /** Messages that came behind a later one of their publisher and topic, or twice. */
  long outOfOrder() {
    return outOfOrder;
  }
}
