package io.blipmq.gateway.connection;

import io.blipmq.api.Message;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Messages of QoS 0 that came together, for one partition. They are published together, which takes
 * one lock and one look for consumers instead of one for each. A protocol {@link #publish
 * publishes} them before it does anything else, and when it has read all that came. On the
 * connection's event loop.
 */
public final class GatheredMessages {
  private static final int MOST = 256;

  private final BiConsumer<Partition, Message> later;
  private final List<Message> messages = new ArrayList<>(0);
  private @Nullable Partition partition;

  /**
   * None yet.
   *
   * @param later publishes a message that is not accepted at once: it has to wait, or is refused
   */
  public GatheredMessages(BiConsumer<Partition, Message> later) {
    this.later = later;
  }

  /** Adds a message; those before it are published now if they are for another partition. */
  public void add(Partition to, Message message) {
    if (to != partition || messages.size() == MOST) {
      publish();
      partition = to;
    }
    messages.add(message);
  }

  /** Publishes them. */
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
