package io.blipmq.core.table;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.Retainer;
import org.jspecify.annotations.Nullable;

/**
 * Retains messages in a table. The entry goes to the log before the message, so the message's
 * confirmation covers it. Any thread.
 */
public record TableRetainer(Table table) implements Retainer {
  @Override
  public PublishListener retain(String topic, Message message, PublishListener listener) {
    Message before = table.get(topic);
    Message after = message.size() == 0 ? null : message;
    if (after == null) {
      table.remove(topic, Table.NOBODY);
    } else {
      table.put(topic, after, Table.NOBODY);
    }
    return new PublishListener() {
      @Override
      public void confirmed(int partition, long firstOffset, int count, Durability durability) {
        listener.confirmed(partition, firstOffset, count, durability);
      }

      @Override
      public void refused(ErrorCode code, String text) {
        undo(topic, before, after);
        listener.refused(code, text);
      }
    };
  }

  private void undo(String topic, @Nullable Message before, @Nullable Message after) {
    if (table.get(topic) != after) {
      return;
    }
    if (before == null) {
      table.remove(topic, Table.NOBODY);
    } else {
      table.putBack(topic, before, Table.NOBODY);
    }
  }
}
