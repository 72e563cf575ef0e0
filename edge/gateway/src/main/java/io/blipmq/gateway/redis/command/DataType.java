package io.blipmq.gateway.redis.command;

import java.util.List;

/** A kind of key: lists, or streams. One for all connections of a gateway; any thread. */
public interface DataType {
  /** Returns the name that TYPE reports. */
  String name();

  List<Command> commands();

  /** Returns whether the key exists for Redis clients and has this type. Must be cheap. */
  boolean holds(Key key);

  /** Returns whether Redis clients have created this group of the key's topic. */
  boolean ownsGroup(Key key, String group);

  /** Removes what this type has left of an empty key, before another type creates the key. */
  default void vacate(Key key) {}

  /**
   * Called before the key's topic is deleted, for keys of every type.
   *
   * @throws Postponed if the deletion has to wait
   */
  default void beforeDeleting(Key key) {}

  /** Called after the key's topic has been deleted, for keys of every type. */
  void deleted(Key key);

  /** The gateway has closed its connections: detaches consumers and stops timers. */
  default void close() {}
}
