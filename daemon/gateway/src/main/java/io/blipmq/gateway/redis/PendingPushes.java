package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.internal.BackgroundWork;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.table.Table;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.ProtocolViolation;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.RequestDecoder;
import io.blipmq.gateway.redis.resp.RespWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * The redo log of transactions. Any thread.
 *
 * <p>The journal has no record that spans topics. So before a transaction removes anything, the
 * pushes that follow the removal are stored here, and they are deleted when the transaction has
 * ended. The next restart runs the pushes that it finds. A crash can therefore repeat a push, but
 * never keeps a removal without it.
 *
 * <p>A push that is refused after its removal stays here too, and is retried every second.
 *
 * <p>An entry's key is a rising hexadecimal number. Its payload has two RESP arrays for each push:
 * the database number, and the command.
 */
final class PendingPushes {
  private static final Logger LOG = Logger.of(PendingPushes.class);
  private static final String TABLE = "redis/transactions";
  private static final long RETRY_SECONDS = 1;

  /** A push, and the database that is selected for it. */
  record Push(int database, Arguments args) {
    String topic() {
      return Key.of(database, args.bytes(1)).topic();
    }
  }

  private final GatewayServices services;
  private final Function<Arguments, Command> commands;
  private final Table table;
  private final AtomicLong lastNumber = new AtomicLong();

  /** The topics that have refused a stored push, with the error. */
  private final Map<String, String> waiting = new ConcurrentHashMap<>();

  private final CountDownLatch closed = new CountDownLatch(1);

  PendingPushes(GatewayServices services, Function<Arguments, Command> commands) {
    this.services = services;
    this.commands = commands;
    this.table = services.broker().protocolState().table(TABLE);
  }

  /** Runs the pushes that a crash has left, in the background. Call it before the first store. */
  void recover() {
    List<String> keys = List.copyOf(table.entries().keySet());
    if (!keys.isEmpty()) {
      lastNumber.set(Long.parseLong(keys.getLast(), 16));
      keys.forEach(this::redoLater);
    }
  }

  /**
   * Stores pushes, and returns the key of their entry.
   *
   * @throws BlipException if they would be refused now, as far as that is known
   */
  String store(List<Push> pushes, MessageLog.AppendListener stored) {
    MessageLog.Health health = services.broker().logHealth();
    if (!health.healthy()) {
      throw new BlipException.StorageFull(health.reason());
    }
    for (Push push : waiting.isEmpty() ? List.<Push>of() : pushes) {
      String reason = waiting.get(push.topic());
      if (reason != null) {
        throw new BlipException.QueueFull("an earlier transaction still waits to push: " + reason);
      }
    }
    String key = HexFormat.of().toHexDigits(lastNumber.incrementAndGet());
    // The checks above and the connections' limits bound these entries.
    table.putBack(key, encode(pushes), stored);
    return key;
  }

  /** Notes that a stored push was refused. Transactions cannot push there until it succeeds. */
  void refused(Push push, RedisError error) {
    waiting.put(push.topic(), String.valueOf(error.getMessage()));
  }

  /**
   * Removes a transaction from the redo log, or retries its remaining pushes until they succeed.
   */
  void finish(String key, List<Push> left) {
    if (left.isEmpty()) {
      table.remove(key, Table.NOBODY);
    } else {
      table.putBack(key, encode(left), Table.NOBODY);
      redoLater(key);
    }
  }

  void close() {
    closed.countDown();
  }

  /** Returns whether a push that failed with this error may succeed later. */
  static boolean isTemporary(ErrorCode code) {
    return switch (code) {
      case QUEUE_FULL,
          STORAGE_FULL,
          STORAGE_FAILED,
          SHUTTING_DOWN,
          NOT_LEADER,
          TIMEOUT,
          TOPIC_NOT_FOUND ->
          true;
      default -> false;
    };
  }

  private void redoLater(String key) {
    BackgroundWork.start(() -> redo(key));
  }

  private void redo(String key) {
    try {
      for (Push push : decode(Objects.requireNonNull(table.get(key)))) {
        while (!isDone(push)) {
          if (closed.await(RETRY_SECONDS, TimeUnit.SECONDS)) {
            return;
          }
        }
      }
      table.remove(key, Table.NOBODY);
    } catch (InterruptedException | ProtocolViolation | RuntimeException e) {
      LOG.error("event=redis_transaction_unfinished", e);
    }
  }

  private boolean isDone(Push push) {
    if (closed.getCount() == 0) {
      return false;
    }
    var client = new DetachedClient(services, push.database());
    if (client.run(commands.apply(push.args()), push.args()) instanceof RedisError error
        && isTemporary(error.code())) {
      refused(push, error);
      return false;
    }
    waiting.remove(push.topic());
    return true;
  }

  private static Message encode(List<Push> pushes) {
    ByteBuf bytes = Unpooled.buffer();
    RespWriter out = new RespWriter(() -> bytes);
    for (Push push : pushes) {
      out.array(1).bulk(Integer.toString(push.database())).array(push.args().size());
      for (int i = 0; i < push.args().size(); i++) {
        out.bulk(push.args().bytes(i));
      }
    }
    return Message.of(ByteBufUtil.getBytes(bytes));
  }

  private static List<Push> decode(Message entry) throws ProtocolViolation {
    ByteBuf bytes = Unpooled.wrappedBuffer(entry.buffer());
    var decoder = new RequestDecoder(Integer.MAX_VALUE, Long.MAX_VALUE);
    List<Push> pushes = new ArrayList<>();
    while (bytes.isReadable()) {
      int database = (int) Objects.requireNonNull(decoder.next(bytes)).integer(0);
      pushes.add(new Push(database, Objects.requireNonNull(decoder.next(bytes))));
    }
    return pushes;
  }
}
