package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Routing;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Pushes values in flight to a list, and acknowledges them once the push is stored. A crash in
 * between leaves them in both lists, never in neither. The push may exceed the journal's limit,
 * because the workers that could free its space must move their jobs first.
 *
 * @param done gets the error, if any, by any thread; the values are then still in flight
 */
record Transfer(
    List<Element> elements, ListQueue target, boolean left, Consumer<Optional<BlipException>> done)
    implements PublishListener {
  void start() {
    var copies =
        new Publication(
            elements.stream().map(Element::copy).toList(),
            Durability.MEMORY,
            Publication.DEADLINE_NANOS,
            0,
            LogRecord.Publish.MOVED,
            Routing.byKey());
    target.arriving.incrementAndGet();
    try {
      target.topic.publish(target.topic.partitions().getFirst(), copies, this);
    } catch (BlipException e) {
      finish(Optional.of(e));
    }
  }

  @Override
  public void placed(long firstOffset, int count) {
    target.list.placed(firstOffset, count, left);
  }

  @Override
  public void confirmed(int partition, long firstOffset, int count, Durability durability) {
    Element.acknowledge(elements);
    finish(Optional.empty());
  }

  @Override
  public void refused(ErrorCode code, String message) {
    finish(Optional.of(BlipException.of(code, message)));
  }

  private void finish(Optional<BlipException> failure) {
    target.arriving.decrementAndGet();
    done.accept(failure);
  }
}
