package io.blipmq.core.topic;

import io.blipmq.core.port.PackedFields;
import java.util.ArrayList;
import java.util.List;

/** The parts of a partition. They share its lock, and {@link PartitionRest} may make them anew. */
final class PartitionParts {
  final WaitingReaders waitingReaders = new WaitingReaders();
  final List<PartitionReader> readers = new ArrayList<>(1);
  final ChunkChain chain;
  final UnloggedTail tail;
  final History history;
  final Backpressure backpressure;
  final PartitionMemory memory;
  final HistoryEviction eviction;
  final PartitionArrivals arrivals;
  final PartitionRecovery recovery;
  final PartitionAppender appender;

  PartitionParts(Partition partition, PartitionLock lock, Chunk first) {
    BrokerTopic topic = partition.topic();
    EngineServices services = partition.services();
    chain = new ChunkChain(first);
    tail = new UnloggedTail(partition, readers);
    history =
        new History(
            first,
            topic.retention(),
            topic.retentionConfigured(),
            services.journaled(),
            services.clock());
    memory = new PartitionMemory(chain, history, readers, services);
    backpressure = new Backpressure(topic, chain, history, memory, readers);
    eviction = new HistoryEviction(partition, history, readers);
    arrivals = new PartitionArrivals(partition, chain, history, memory);
    recovery = new PartitionRecovery(partition, chain, history, memory);
    appender = new PartitionAppender(partition, services, lock, chain, history, backpressure);
  }

  /** Whether new parts on the same first chunk, with the same numbers, would equal these. */
  boolean areOnlyNumbers(Chunk first) {
    return chain.isOnlyNumbers(first)
        && history.isOnlyNumbers()
        && memory.unlogged() == null
        && eviction.marks().isOnlyNumbers()
        && arrivals.isOnlyNumbers()
        && appender.isStateless();
  }

  void transfer(PackedFields fields) {
    waitingReaders.transfer(fields);
    chain.transfer(fields);
    tail.transfer(fields);
    history.transfer(fields);
    backpressure.transfer(fields);
    memory.transfer(fields);
    eviction.transfer(fields);
    arrivals.transfer(fields);
    recovery.transfer(fields);
  }
}
