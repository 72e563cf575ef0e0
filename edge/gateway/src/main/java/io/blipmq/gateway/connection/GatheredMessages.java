package io.blipmq.gateway.connection;

import io.blipmq.api.Message;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Batches QoS 0 messages that arrive together for one partition, so that they need one lock
 * acquisition and one wake-up of consumers. A protocol must {@link #publish} them before it does
 * anything else, and when it has read all its input. Used on the connection's event loop.
 */
public final class GatheredMessages {
  private static final int MOST = 256;

  private final BiConsumer<Partition, Message> later;
  private final List<Message> messages = new ArrayList<>(0);
  private @Nullable Partition partition;

  /**
   * Creates an empty batch.
   *
   * @param later publishes a message that is not accepted immediately, because it must wait or is
   *     refused
   */
  public GatheredMessages(BiConsumer<Partition, Message> later) {
    this.later = later;
  }

  /** Adds a message. If the batch is for another partition, publishes the batch first. */
  public void add(Partition to, Message message) {
    if (to != partition || messages.size() == MOST) {
      publish();
      partition = to;
    }
    messages.add(message);
  }

  /** Publishes the batch. */
  public void publish() {
    Partition to = partition;
    if (to == null) {
      return;
    }
    partition = null;
    if (!to.topic().publishAtOnce(to, messages)) {
      for (Message message : messages) {
        if (to.topic().publishAtOnce(to, message) < 0) {
          later.accept(to, message);
        }
      }
    }
    messages.clear();
  }
}
