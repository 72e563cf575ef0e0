package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.LightEntry;
import io.blipmq.core.topic.TopicEntry;
import io.blipmq.core.topic.TopicRow;

/** A key of any type, for a caller that may publish to it or read it. Any thread. */
public final class KeyAccess {
  /** The result of {@link #dueMillis} for a key that does not expire. */
  public static final long NEVER = -1;

  /** The type of a key. */
  public enum Type {
    NONE,
    LIST,
    STREAM
  }

  private final Keyspace keys;
  private final Caller caller;
  private final String key;

  KeyAccess(Keyspace keys, Caller caller, String key) {
    this.keys = keys;
    this.caller = caller;
    this.key = key;
  }

  public String topic() {
    return key;
  }

  /** Reports a topic of another protocol as a stream, because stream reads do not change it. */
  public Type type() {
    if (keys.lists().holds(key)) {
      return Type.LIST;
    }
    // SCAN asks for every key, and must not wake all topics.
    TopicEntry entry = keys.broker.findEntry(key).orElse(null);
    if (entry instanceof TopicRow row) {
      return row.first() < row.endOffset() ? Type.STREAM : Type.NONE;
    }
    if (entry instanceof LightEntry light) {
      return light.first() < light.endOffset() ? Type.STREAM : Type.NONE;
    }
    if (keys.streams().holds(key)) {
      return Type.STREAM;
    }
    BrokerTopic topic = keys.lists().isList(key) ? null : keys.find(key);
    return topic != null && Keyspace.hasHistory(topic) ? Type.STREAM : Type.NONE;
  }

  public boolean exists() {
    return type() != Type.NONE;
  }

  /** Throws {@link BlipException.NotPermitted} unless the caller may delete the existing key. */
  public void checkDelete() {
    if (!keys.hasType(key) && keys.broker.hasTopic(key)) {
      caller.checkManage();
    }
    if (keys.lists().views.has(key)) {
      caller.checkGroup(ListQueues.GROUP);
    }
    keys.broker.access(caller).checkDestroy(key, keys.ownGroups(key));
  }

  /** Returns false if there is no such topic. The listener is called in either case. */
  boolean deleteTopic(RecordedListener recorded) {
    if (!keys.broker.access(caller).deleteTopic(key, keys.ownGroups(key), recorded)) {
      recorded.recorded();
      return false;
    }
    keys.deleted(key);
    return true;
  }

  /** Returns when the key expires, in milliseconds since 1970, or {@link #NEVER}. */
  public long dueMillis() {
    return keys.expirations.dueMillis(key);
  }

  /**
   * Sets when the key expires. That takes the permission to delete it.
   *
   * @return false if there is no such key; the listener is then not called
   * @throws Postponed until a view has become a list
   */
  public boolean expireAt(long dueMillis, MessageLog.AppendListener stored) {
    checkDelete();
    Lists lists = keys.lists();
    lists.awaitStored(key);
    if (lists.views.has(key)) {
      caller.checkPublish(key);
      throw new Postponed(lists.store(key));
    }
    BrokerTopic topic = keys.find(key);
    if (topic == null) {
      return false;
    }
    if (!keys.hasType(key)) {
      throw new BlipException.InvalidRequest(
          "this topic belongs to another protocol; give it a TTL for its messages instead");
    }
    keys.expirations.set(topic, dueMillis, caller.mayManage(), stored);
    return true;
  }

  /** Removes the key's expiry time. That takes the permission to delete it. */
  public void persist(MessageLog.AppendListener stored) {
    checkDelete();
    keys.expirations.clear(key, stored);
  }
}
