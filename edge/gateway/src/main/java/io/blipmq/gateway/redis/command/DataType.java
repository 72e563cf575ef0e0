package io.blipmq.gateway.redis.command;

import java.util.List;

/** A kind of key: lists, or streams. One for all connections of a gateway; any thread. */
public interface DataType {
  /** What TYPE answers. */
  String name();

  List<Command> commands();

  /** Whether the key exists, as Redis sees it, and is of this type. Called for every push. */
  boolean holds(Key key);

  /** Whether a group of the key's topic is one that Redis clients made. */
  boolean ownsGroup(Key key, String group);

  /** Another type is about to create the key, which this one does not hold. */
  default void vacate(Key key) {}

  /**
   * Called before the key's topic is deleted, for keys of every type.
   *
   * @throws Postponed if the deletion has to wait
   */
  default void beforeDeleting(Key key) {}

  /** DEL has deleted the key's topic, if it had one. Called for keys of every type. */
  void deleted(Key key);

  /** The gateway has closed its connections: detaches consumers and stops timers. */
  default void close() {}
}
