package io.blipmq.system;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.ToIntFunction;

/** Draws commands on which BlipMQ and Valkey must agree in every state. */
final class ValkeyCommands {
  private static final List<String> TEXTS =
      List.of(
          "a", "b", "payload", "", "two words", "\"\\\r\n\0", "\u00c3\u00a4", "\u00ff\u00fe", "7");

  /** Plain, and those that BlipMQ has to escape. */
  private static final List<String> ENDINGS = List.of("", "", "", "/a", "/#", "+", "%41", "\u00ff");

  final String prefix;
  final List<String> lists;
  final List<String> streams;

  /** The lists, and then two keys that mostly get their values by moves. */
  final List<String> stages;

  /** Whether the broker runs with {@code redis.exact}. */
  private final boolean exact;

  private final List<String> groups;
  private final Random random;
  private final ToIntFunction<String> added;

  ValkeyCommands(long seed, boolean exact, Random random, ToIntFunction<String> added) {
    this.random = random;
    this.added = added;
    prefix = "s" + seed + ":";
    lists = List.of(prefix + "l0", prefix + "l1" + pick(ENDINGS));
    streams = List.of(prefix + "x0", prefix + "x1" + pick(ENDINGS));
    groups = List.of("g", pick(List.of("h", "redis", "a/b", "%", "", "\u00ff\n")));
    stages = words(lists, prefix + "busy", prefix + "done");
    this.exact = exact;
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  String pick(String... choices) {
    return pick(List.of(choices));
  }

  /** Flattens words and lists of words. */
  static List<String> words(Object... parts) {
    List<String> words = new ArrayList<>();
    for (Object part : parts) {
      if (part instanceof List<?> several) {
        several.forEach(word -> words.add(word.toString()));
      } else {
        words.add(part.toString());
      }
    }
    return words;
  }

  private List<String> maybe(Object... parts) {
    return random.nextBoolean() ? words(parts) : List.of();
  }

  private List<String> rarely(Object... parts) {
    return random.nextInt(6) == 0 ? words(parts) : List.of();
  }

  List<String> texts(int count) {
    List<String> texts = new ArrayList<>();
    while (texts.size() < count) {
      texts.add(pick(TEXTS));
    }
    return texts;
  }

  String push() {
    return pick("LPUSH", "RPUSH");
  }

  String pop() {
    return pick("LPOP", "RPOP");
  }

  String side() {
    return pick("LEFT", "RIGHT");
  }

  String group() {
    return groups.get(random.nextInt(4) / 3);
  }

  String consumer() {
    return pick("ann", "ann", "bob", "\u00ff");
  }

  String stream() {
    return random.nextInt(20) == 0 ? pick(stages) : streams.get(random.nextInt(4) / 3);
  }

  private String list() {
    return random.nextInt(20) == 0 ? pick(streams) : pick(random.nextInt(3) == 0 ? stages : lists);
  }

  /** An entry of a stream, more often a recent one. */
  String id(String key) {
    int count = added.applyAsInt(key);
    return count == 0 || random.nextInt(12) == 0
        ? pick("0", "0-0", "0-1", "5-5")
        : "<%s#%d>".formatted(key, random.ints(2, 0, count).max().orElseThrow());
  }

  private List<String> ids(String key) {
    return words(id(key), maybe(id(key), maybe(id(key))));
  }

  private String start(String key) {
    String id = id(key);
    return pick("-", "-", id, "(" + id, id.startsWith("<") ? id + "+" : id);
  }

  private String end(String key) {
    return pick("+", "+", "99999999999999", id(key), "(" + id(key));
  }

  private List<String> count() {
    return maybe("COUNT", random.nextInt(5));
  }

  /** The same with its end cut off, or a word replaced. */
  List<String> damaged(List<String> command) {
    List<String> words = new ArrayList<>(command);
    if (words.size() == 1 || (!exact && words.getFirst().matches(".*(MOVE|POPLPUSH)"))) {
      return words;
    }
    int at = 1 + random.nextInt(words.size() - 1);
    if (random.nextBoolean()) {
      return words.subList(0, at);
    }
    words.set(at, prefix + "junk");
    return words;
  }

  /** Deletes a key, or asks about keys or the connection. */
  List<String> general() {
    String key = pick(words(stages, streams));
    return switch (random.nextInt(15)) {
      // No key expires within a conversation.
      case 10, 11 -> words("EXPIRE", key, 1_000_000, rarely(pick("NX", "XX")));
      case 12 -> words("PERSIST", key);
      case 13, 14 -> words("TTL", key);
      case 0 -> words(pick("DEL", "UNLINK"), key, prefix + "none");
      case 1, 2 -> words("EXISTS", key, maybe(key, pick(lists)));
      case 3, 4, 5 -> words("TYPE", key);
      case 6 -> words("PING", maybe(texts(1)));
      case 7 -> words("ECHO", texts(1));
      case 8 -> words("CLIENT", "SETNAME", pick("one", "two words", ""));
      default -> words("CLIENT", "GETNAME");
    };
  }

  List<String> forList() {
    List<String> several = words(list(), maybe(list()));
    List<String> multiPop = words(several.size(), several, side(), count());
    return switch (random.nextInt(24)) {
      case 0, 1, 2, 3, 4, 5, 6, 7 -> words(push(), list(), texts(1 + random.nextInt(4)));
      case 8 -> words(push() + "X", list(), texts(1 + random.nextInt(2)));
      case 9, 10 -> words(pop(), list(), maybe(random.nextInt(5) - 1));
      case 11 -> words("B" + pop(), several, pick("0.001", "0.001", "0.001", "-1"));
      case 12 -> random.nextBoolean() ? words("LMPOP", multiPop) : words("BLMPOP", 0.001, multiPop);
      case 13 -> words("LLEN", list());
      case 14 -> words("LRANGE", list(), index(), index());
      case 15 -> words("LRANGE", list(), 0, -1);
      case 16 -> words("LINDEX", list(), index());
      case 17, 18 -> words("LREM", list(), random.nextInt(5) - 2, texts(1));
      case 19 -> trim(list());
      case 20 ->
          words(
              words("LPOS", list(), texts(1), maybe("RANK", index()), count()),
              rarely("MAXLEN", random.nextInt(5)));
      default -> move();
    };
  }

  int index() {
    return random.nextInt(11) - 5;
  }

  List<String> trim(String key) {
    return words("LTRIM", key, pick("0", "1", "-4", "" + index()), pick("-1", "-2", "" + index()));
  }

  /**
   * A value that goes back to the list that it came from is a retry, unless the broker is exact.
   */
  List<String> move() {
    if (exact) {
      return move(list(), list(), side(), side());
    }
    int first = random.nextInt(stages.size() - 1);
    int second = random.nextInt(stages.size());
    return move(
        stages.get(Math.min(first, second)), stages.get(Math.max(first, second)), side(), side());
  }

  List<String> move(String from, String to, String fromSide, String toSide) {
    boolean old = fromSide.equals("RIGHT") && toSide.equals("LEFT") && random.nextBoolean();
    List<String> command =
        old ? words("RPOPLPUSH", from, to) : words("LMOVE", from, to, fromSide, toSide);
    return random.nextBoolean()
        ? command
        : words("B" + command.getFirst(), command.subList(1, command.size()), "0.001");
  }

  List<String> add(String key) {
    return words("XADD", key, "*", texts(2 + 2 * random.nextInt(3)));
  }

  private List<String> addWithOptions(String key) {
    return words("XADD", key, rarely("NOMKSTREAM"), maybe(threshold(key)), "*", texts(2));
  }

  private List<String> threshold(String key) {
    return random.nextBoolean()
        ? words("MAXLEN", maybe("="), random.nextInt(9))
        : words("MINID", maybe("="), id(key));
  }

  List<String> forStream() {
    String key = stream();
    return switch (random.nextInt(16)) {
      case 0, 1, 2, 3, 4, 5 -> add(key);
      case 6 -> addWithOptions(key);
      case 7 -> words("XLEN", key);
      case 8, 9 -> words("XRANGE", key, start(key), end(key), count());
      case 10 -> words("XREVRANGE", key, end(key), start(key), count());
      case 11 -> words("XREAD", count(), rarely("BLOCK", 1), "STREAMS", key, from(key));
      case 12 ->
          words("XREAD", count(), "STREAMS", streams, from(streams.get(0)), from(streams.get(1)));
      case 13 -> words("XDEL", key, ids(key));
      case 14 -> random.nextBoolean() ? words("XTRIM", key, threshold(key)) : words("XLEN", key);
      default -> words("XINFO", "STREAM", key);
    };
  }

  private String from(String key) {
    return pick(id(key), id(key), id(key), "$", "+", "99999999999999-0");
  }

  List<String> createGroup(String key) {
    return words("XGROUP", "CREATE", key, group(), pick("0", "$", id(key)), maybe("MKSTREAM"));
  }

  List<String> forGroup() {
    String key = stream();
    List<String> read = words("XREADGROUP", "GROUP", group(), consumer(), count());
    // Entries are idle for no time to speak of, or for hours.
    String idle = pick("0", "0", "5000000");
    return switch (random.nextInt(20)) {
      case 0, 1 -> createGroup(key);
      case 2, 3, 4, 5 -> words(read, rarely("NOACK"), rarely("BLOCK", 1), "STREAMS", key, ">");
      case 6 -> words(read, "STREAMS", streams, ">", pick(">", "0"));
      case 7 -> words(read, "STREAMS", key, pick("0", id(key)));
      case 8, 9, 10 -> words("XACK", key, group(), ids(key));
      case 11 -> words("XPENDING", key, group());
      case 12, 13 ->
          words(
              words("XPENDING", key, group(), rarely("IDLE", idle)),
              words(start(key), end(key), random.nextInt(6), maybe(consumer())));
      case 14, 15 ->
          words(
              words("XCLAIM", key, group(), consumer(), idle, ids(key), maybe("JUSTID")),
              words(rarely("IDLE", 10_000_000), rarely("RETRYCOUNT", random.nextInt(9))));
      case 16 ->
          words("XAUTOCLAIM", key, group(), consumer(), idle, start(key), count(), maybe("JUSTID"));
      case 17 -> words("XINFO", "GROUPS", key);
      case 18 -> words("XINFO", "CONSUMERS", key, group());
      default ->
          random.nextInt(3) == 0
              ? words("XGROUP", "DESTROY", key, group())
              : words("XGROUP", "CREATECONSUMER", key, group(), consumer());
    };
  }
}
