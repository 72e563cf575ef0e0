package io.blipmq.core.registry.recovery;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.registry.Registry;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * The needs of an engine that serves clients. Its memory is ahead of the log: an acknowledgement, a
 * seek or a deletion counts before its record is stored. A crash or a change of leader can undo
 * those, so the log waits for {@link #afterStored} before it deletes messages. Any thread.
 */
public record LeaderNeeds(EngineNeeds needs, Registry registry) implements LogNeeds {
  @Override
  public Need need(int topic, int partition, long first, long last) {
    Need need = needs.need(topic, partition, first, last);
    // A broker that closes ends its groups, which still need their messages. Check this last.
    return registry.isShuttingDown() ? Need.REQUIRED : need;
  }

  @Override
  public void evict(int topic, int partition, long last) {
    needs.evict(topic, partition, last);
  }

  @Override
  public void pinned(List<Pin> pins) {
    needs.pinned(pins);
  }

  @Override
  public String heaviest(List<Pin> pins) {
    return needs.heaviest(pins);
  }

  @Override
  public void afterStored(Consumer<Boolean> listener) {
    // Topics and groups are changed and recorded under this lock.
    List<Subscription> groups = registry.locked(() -> List.copyOf(registry.subscriptions().all()));
    var answers = new Answers(groups.size() + 1, listener);
    groups.forEach(group -> group.afterRecorded(answers));
    registry.services().log().orElseThrow().append(MessageLog.BARRIER, Durability.MEMORY, answers);
  }

  @Override
  public boolean isReplicated() {
    return registry.services().log().orElseThrow().durability() == Durability.REPLICATED;
  }

  /** Calls a listener after the last of several answers, or at the first failure. */
  private static final class Answers implements RecordedListener, MessageLog.AppendListener {
    private final AtomicInteger missing;
    private final Consumer<Boolean> listener;

    Answers(int count, Consumer<Boolean> listener) {
      missing = new AtomicInteger(count);
      this.listener = listener;
    }

    @Override
    public void recorded() {
      if (missing.decrementAndGet() == 0) {
        listener.accept(true);
      }
    }

    @Override
    public void appended(Durability durability) {
      recorded();
    }

    @Override
    public void failed(BlipException reason) {
      if (missing.getAndSet(0) > 0) {
        listener.accept(false);
      }
    }
  }
}
