package io.blipmq.core.topic;

import io.blipmq.core.topic.memory.MemoryPressure;
import org.jspecify.annotations.Nullable;

/**
 * Waits for a partition's next message without being one of its readers, so it holds nothing back.
 * After each {@link Partition#await}, the next append or the deletion of the topic runs the action
 * once, on any thread; the action must not block.
 *
 * <p>The partition keeps a waiting watch until then. So share one watch among the clients that wait
 * for a partition, instead of creating one for each wait.
 */
public final class AppendWatch extends PartitionReader {
  private final Runnable action;

  /** Creates a watch that is not waiting yet. */
  public AppendWatch(Runnable action) {
    this.action = action;
  }

  @Override
  protected void wake() {
    action.run();
  }

  @Override
  protected void purged() {}

  @Override
  protected void topicDeleted() {}

  @Override
  protected @Nullable Chunk chunk() {
    return null;
  }

  @Override
  protected long position() {
    return Long.MAX_VALUE;
  }

  @Override
  protected void enforce(MemoryPressure memoryPressure) {}

  @Override
  protected long start() {
    return Long.MAX_VALUE;
  }

  @Override
  protected long readTo() {
    return 0;
  }

  @Override
  protected boolean needs(long first, long last) {
    return false;
  }

  @Override
  protected long publisherLimit() {
    return Long.MAX_VALUE;
  }

  @Override
  protected boolean publishersWait() {
    return false;
  }
}
