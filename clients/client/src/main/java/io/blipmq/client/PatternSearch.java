package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.PatternCall;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.Tags;

/**
 * Finds the pattern topics that a client publishes to, so that their names can share frames. While
 * frames keep changing their topic, it asks the broker about one of them now and then. One instance
 * serves one connection. Event loop only.
 */
final class PatternSearch implements ReplyHandler {
  /** The pauses are odd, so that the samples do not always miss one of two alternating topics. */
  static final int MIN_PAUSE = 33;

  private static final int MAX_PAUSE = 4_099;

  private final Connection connection;
  private final PublishLanes lanes;
  private String lastTopic = "";
  private int changes;
  private int pause = MIN_PAUSE;

  /** Stays set after a refusal, which comes from a broker that has no pattern topics. */
  private boolean asking;

  PatternSearch(Connection connection, PublishLanes lanes) {
    this.connection = connection;
    this.lanes = lanes;
  }

  /** Notes a frame that is being sent; returns whether to {@link #ask} about its topic. */
  boolean sent(PublishFrame frame) {
    if (asking || frame.topic().equals(lastTopic) || frame.lane().mixesNames()) {
      return false;
    }
    lastTopic = frame.topic();
    return ++changes >= pause;
  }

  /** Asks about the last frame's topic; the caller flushes. */
  void ask() {
    changes = 0;
    asking = true;
    connection.ask(
        new ClientFrame.Call(PatternCall.OPERATION, Tags.NONE.with(PatternCall.TOPIC, lastTopic)),
        this);
  }

  @Override
  public void succeeded(ServerFrame frame) {
    asking = false;
    pause = Math.min(MAX_PAUSE, 2 * pause + 1);
    if (frame instanceof ServerFrame.Result result) {
      for (Tags row : result.rows()) {
        pause = lanes.share(row.require(PatternCall.PATTERN)) ? MIN_PAUSE : pause;
      }
    }
  }

  @Override
  public void failed(BlipException reason) {}

  @Override
  public boolean delaysClose() {
    return false;
  }
}
