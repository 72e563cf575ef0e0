package io.blipmq.system;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.system.ValkeySocket.Value;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One server's half of a conversation. Commands name the entries of a stream as {@code <key#n>},
 * which is replaced by the ID that this server gave to the nth entry; replies get the reverse.
 * Whatever depends on time or on the inside of a server is masked.
 */
final class ValkeySide implements AutoCloseable {
  /** With {@code +} at its end it is the ID after that of the entry, as clients compute it. */
  private static final Pattern ENTRY = Pattern.compile("(\\(?)<(.*)#(\\d+)>(\\+?)", Pattern.DOTALL);

  private static final Value MASK = Value.text("?");
  private static final Set<String> MASKED =
      Set.of("idle", "radix-tree-keys", "radix-tree-nodes", "entries-read", "lag");

  /** Sends most commands. */
  final ValkeySocket main;

  /** Blocks. */
  final ValkeySocket worker;

  final ValkeySocket subscriber;
  private final Map<String, List<String>> ids = new HashMap<>();

  ValkeySide(int port) {
    main = new ValkeySocket(port);
    worker = new ValkeySocket(port);
    subscriber = new ValkeySocket(port);
  }

  /** Closes this side, and returns one with new connections that knows the same entries. */
  ValkeySide reconnect(int port) {
    close();
    var next = new ValkeySide(port);
    next.ids.putAll(ids);
    return next;
  }

  /** How many entries were added to a key since it was last deleted. */
  int added(String key) {
    return ids(key).size();
  }

  private List<String> ids(String key) {
    return ids.computeIfAbsent(key, _ -> new ArrayList<>());
  }

  void send(ValkeySocket socket, List<List<String>> commands) {
    socket.send(commands.stream().map(one -> one.stream().map(this::word).toList()).toList());
  }

  private String word(String word) {
    Matcher entry = ENTRY.matcher(word);
    if (!entry.matches()) {
      return word;
    }
    String[] id = ids(entry.group(2)).get(Integer.parseInt(entry.group(3))).split("-", 2);
    return entry.group(1) + id[0] + "-" + (Long.parseLong(id[1]) + entry.group(4).length());
  }

  /** A reply in the form that must be the same on both servers. */
  Value normal(List<String> command, Value reply) {
    String name = command.getFirst();
    if (reply.type() == '-') {
      // BlipMQ adds a hint to these, and errors may quote an ID.
      String text = reply.text().replaceFirst("(?s)^(ERR unknown (sub)?command ').*", "$1");
      // BlipMQ's errors are UTF-8, also where they quote a name that is not.
      text = new String(text.getBytes(ISO_8859_1), UTF_8);
      return new Value('-', text.replaceAll("\\d{13}-\\d+", "<id>"), List.of());
    }
    return switch (name) {
      case "XADD" -> {
        if (reply.type() == '$') {
          ids(command.get(1)).add(reply.text());
        }
        yield named(command.get(1), reply);
      }
      case "DEL", "UNLINK" -> {
        command.stream().skip(1).forEach(ids::remove);
        yield reply;
      }
      case "TTL" -> reply.text().startsWith("-") ? reply : MASK;
      case "XREAD", "XREADGROUP" -> byKey(reply);
      case "XINFO" -> named(command.get(2), masked(reply));
      case "XPENDING" -> named(command.get(1), command.size() == 3 ? reply : withoutIdle(reply));
      case "PUBSUB" -> command.get(1).equals("CHANNELS") ? sorted(reply) : reply;
      case "HELLO" -> new Value(reply.type(), "", List.of(field(reply, "proto")));
      default -> name.startsWith("X") ? named(command.get(1), reply) : reply;
    };
  }

  static Value field(Value map, String name) {
    return map.get(map.items().indexOf(Value.text(name)) + 1);
  }

  static Value sorted(Value array) {
    return array.with(
        array.items().stream().sorted(Comparator.comparing(Value::toString)).toList());
  }

  private Value named(String key, Value value) {
    int index = value.type() == '$' ? ids(key).indexOf(value.text()) : -1;
    return index >= 0
        ? Value.text("#" + index)
        : value.with(value.items().stream().map(item -> named(key, item)).toList());
  }

  private Value byKey(Value reply) {
    List<Value> items = new ArrayList<>();
    for (int i = 0; i < reply.items().size(); i++) {
      Value key = reply.type() == '%' ? reply.get(i - i % 2) : reply.get(i).get(0);
      items.add(named(key.text(), reply.get(i)));
    }
    return reply.with(items);
  }

  private static Value masked(Value value) {
    List<Value> items = new ArrayList<>();
    for (int i = 0; i < value.items().size(); i++) {
      String name = i % 2 == 1 ? value.get(i - 1).text() : "";
      boolean active = name.equals("inactive") && !value.get(i).text().equals("-1");
      items.add(active || MASKED.contains(name) ? MASK : masked(value.get(i)));
    }
    return value.with(items);
  }

  private static Value withoutIdle(Value rows) {
    return rows.with(
        rows.items().stream()
            .map(row -> row.with(List.of(row.get(0), row.get(1), MASK, row.get(3))))
            .toList());
  }

  @Override
  public void close() {
    main.close();
    worker.close();
    subscriber.close();
  }
}
