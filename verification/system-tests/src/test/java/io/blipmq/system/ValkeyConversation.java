package io.blipmq.system;

import static io.blipmq.system.ValkeyCommands.words;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.system.ValkeySocket.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A seeded conversation with Valkey and BlipMQ in lockstep, which fails at the first reply that
 * differs. Where a documented difference depends on the state, Valkey is asked for that state
 * first, and the step is left out if it would meet the difference. {@link ValkeyDifferences} checks
 * those steps.
 */
final class ValkeyConversation implements AutoCloseable {
  private static final int STEPS = 40;

  private final long seed;
  private final Random random;
  private final ValkeySide referee;
  private ValkeySide ours;
  private final ValkeyCommands draw;
  private final String view;
  private final List<List<String>> greeting;
  private final List<String> transcript = new ArrayList<>();
  private final Set<String> used = new TreeSet<>();
  private int returns;

  ValkeyConversation(int refereePort, int port, long seed, boolean exact) {
    this.seed = seed;
    random = new Random(new Random(seed).nextLong());
    referee = new ValkeySide(refereePort);
    ours = new ValkeySide(port);
    draw = new ValkeyCommands(seed, exact, random, referee::added);
    view = draw.prefix + "busy";
    greeting =
        List.of(words("HELLO", draw.pick("2", "3")), words("SELECT", draw.pick("0", "0", "5")));
  }

  /**
   * Returns the names of the commands that were answered alike without an error.
   *
   * @param alone whether nobody else uses the servers
   */
  Set<String> have(boolean alone) {
    begin();
    return end(alone);
  }

  /** Runs the seed's steps, and leaves their keys in place. */
  void begin() {
    exchange(side -> side.main, greeting);
    exchange(side -> side.worker, greeting);
    exchange(side -> side.subscriber, greeting);
    call("XGROUP", "CREATE", draw.streams.getFirst(), "g", "0", "MKSTREAM");
    String list = draw.lists.get(1);
    // The push has made a list, although it is not answered yet.
    exchange(side -> side.main, List.of(words(draw.push(), list, "first"), draw.add(list)));
    int emphasis = random.nextInt(5);
    for (int i = 0; i < STEPS; i++) {
      step(emphasis);
    }
  }

  /**
   * Compares the stored keys after a restart of BlipMQ, and goes on using them. It reads through no
   * group, because a restart clears the pending entries.
   */
  void resume(int port) {
    transcript.add("BlipMQ restarts");
    ours = ours.reconnect(port);
    exchange(side -> side.main, greeting);
    for (String key : words(draw.stages, draw.streams)) {
      call("TYPE", key);
      call("TTL", key);
      call("LRANGE", key, 0, -1);
      call("XRANGE", key, "-", "+");
    }
    for (int i = 0; i < STEPS; i++) {
      call(random.nextBoolean() ? draw.forList() : draw.forStream());
    }
    end(false);
  }

  private Set<String> end(boolean alone) {
    if (alone) {
      subscribe("PSUBSCRIBE", draw.prefix + "*");
      call("PUBSUB", "NUMPAT");
    }
    same("SCAN", this::scan);
    draw.stages.forEach(key -> call("LRANGE", key, 0, -1));
    call("DEL", draw.stages, draw.streams, draw.prefix + "junk");
    return used;
  }

  private List<String> command(int emphasis) {
    int kind = random.nextInt(10);
    if (kind == 0) {
      return draw.general();
    }
    if (kind < (emphasis % 2 == 0 ? 8 : 2)) {
      return draw.forList();
    }
    return random.nextBoolean() ? draw.forStream() : draw.forGroup();
  }

  private void step(int emphasis) {
    int kind = random.nextInt(20);
    if (emphasis < 2 && random.nextInt(3) == 0) {
      kind = 5 + emphasis;
    }
    List<List<String>> several =
        Stream.generate(() -> command(emphasis)).limit(2 + random.nextInt(4)).toList();
    // After a deletion, the entries that later commands name would be those of another stream.
    List<List<String>> batch =
        several.stream().filter(one -> !Set.of("DEL", "UNLINK").contains(one.getFirst())).toList();
    switch (kind) {
      case 0, 1, 2 -> exchange(side -> side.main, batch);
      case 3 -> transaction(batch);
      case 4 -> blocked();
      case 5 -> move();
      case 6 -> channels();
      case 7 -> withoutPending();
      case 8, 9 -> call(draw.damaged(several.getFirst()));
      case 10 -> changeType();
      case 11 -> repeatedPops(batch);
      default -> call(several.getFirst());
    }
  }

  // ---- comparing

  private Value same(Object what, Function<ValkeySide, Value> reply) {
    Value expected = reply.apply(referee);
    transcript.add(what + " -> " + expected);
    try {
      assertThat(reply.apply(ours)).isEqualTo(expected);
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(
          "seed %d:%n%s%n%s".formatted(seed, String.join("\n", transcript), e.getMessage()), e);
    }
    if (expected.type() != '-') {
      used.add(what instanceof List<?> command ? command.getFirst().toString() : what.toString());
    }
    return expected;
  }

  private void send(Function<ValkeySide, ValkeySocket> socket, List<List<String>> commands) {
    referee.send(socket.apply(referee), commands);
    ours.send(socket.apply(ours), commands);
  }

  private Value reply(Function<ValkeySide, ValkeySocket> socket, List<String> command) {
    return same(command, side -> side.normal(command, socket.apply(side).read()));
  }

  private void exchange(Function<ValkeySide, ValkeySocket> socket, List<List<String>> commands) {
    transcript.add("in one write: " + commands.size());
    send(socket, commands);
    commands.forEach(command -> reply(socket, command));
  }

  private Value call(Object... parts) {
    send(side -> side.main, List.of(words(parts)));
    return reply(side -> side.main, words(parts));
  }

  private boolean is(String key, String type) {
    return referee.main.call("TYPE", key).text().equals(type);
  }

  private Value scan(ValkeySide side) {
    Set<String> keys = new TreeSet<>();
    String cursor = "0";
    do {
      Value page = side.main.call("SCAN", cursor, "MATCH", draw.prefix + "[lx]*", "COUNT", "50");
      page.get(1).items().forEach(key -> keys.add(key.text()));
      cursor = page.get(0).text();
    } while (!cursor.equals("0"));
    return Value.text(keys.toString());
  }

  // ---- steps

  private void transaction(List<List<String>> commands) {
    call("MULTI");
    send(side -> side.main, commands);
    commands.forEach(command -> same(command, side -> side.main.read()));
    switch (random.nextInt(10)) {
      case 0 -> call("LLEN");
      case 1 -> call("NOSUCHCOMMAND", "a");
      case 2 -> call("DISCARD");
      default -> {}
    }
    same(
        "EXEC",
        side -> {
          Value all = side.main.call("EXEC");
          List<Value> replies = new ArrayList<>();
          all.items().forEach(one -> replies.add(side.normal(commands.get(replies.size()), one)));
          return all.with(replies);
        });
  }

  /** Copies of a pop in one write share a take, which other commands must not notice. */
  private void repeatedPops(List<List<String>> others) {
    String key = draw.pick(draw.stages);
    List<List<String>> commands = new ArrayList<>();
    commands.addAll(Collections.nCopies(2 + random.nextInt(3), words(draw.pop(), key)));
    commands.addAll(others);
    commands.addAll(Collections.nCopies(2 + random.nextInt(3), words(draw.pop(), key)));
    exchange(side -> side.main, commands);
  }

  /** One connection waits, and another serves it. The replies are the same whichever is first. */
  private void blocked() {
    String list = draw.lists.get(1);
    String stream = draw.streams.getFirst();
    List<String> read;
    List<String> write;
    if (random.nextBoolean() && is(list, "none")) {
      read = words("B" + draw.pop(), list, "0");
      write = words(draw.push(), list, draw.texts(1));
    } else if (!is(stream, "stream") || referee.added(stream) == 0) {
      return;
    } else if (random.nextBoolean()) {
      String last = "<%s#%d>".formatted(stream, referee.added(stream) - 1);
      read = words("XREAD", "BLOCK", "0", "STREAMS", stream, last);
      write = draw.add(stream);
    } else if (call("XREADGROUP", "GROUP", "g", "ann", "STREAMS", stream, ">").type() != '-') {
      read = words("XREADGROUP", "GROUP", "g", "bob", "BLOCK", "0", "STREAMS", stream, ">");
      write = draw.add(stream);
    } else {
      return;
    }
    send(side -> side.worker, List.of(read));
    call(write);
    reply(side -> side.worker, read);
  }

  /** The reliable queue, a batch that is taken in a transaction, and a retry. */
  private void move() {
    String source = draw.lists.getFirst();
    String side = draw.side();
    switch (random.nextInt(9)) {
      case 0, 1, 2 -> call(draw.move(source, view, draw.side(), side));
      case 3 -> call("LREM", view, random.nextInt(5) - 2, draw.texts(1));
      case 4, 5 -> call(draw.move());
      case 6 -> {
        String key = draw.pick(draw.stages);
        transaction(List.of(words("LRANGE", key, 0, draw.index()), draw.trim(key)));
      }
      case 7 -> {
        String key = draw.pick(draw.stages);
        transaction(List.of(words("LRANGE", key, 0, -1), words("DEL", key)));
      }
      default -> {
        // Each return is a failed attempt, and the fourth would make a dead letter.
        if (returns++ < 3) {
          String end = draw.side();
          call(draw.move(source, view + "2", end, side));
          call(draw.move(view + "2", source, side, end));
        }
      }
    }
  }

  /** A list is emptied and becomes a stream, and perhaps a list again. */
  private void changeType() {
    String key = draw.lists.getFirst();
    call(draw.push(), key, draw.texts(2));
    call(draw.move(key, view, draw.side(), draw.side()));
    call(random.nextBoolean() ? words("LTRIM", key, 1, 0) : words(draw.pop(), key, 1_000));
    call(random.nextBoolean() ? draw.add(key) : draw.createGroup(key));
    call("LRANGE", view, 0, -1);
    if (random.nextInt(4) > 0) {
      call("DEL", key);
    }
  }

  /** Moving a group and deleting a consumer differ in what becomes of pending entries. */
  private void withoutPending() {
    String key = draw.stream();
    String group = draw.group();
    Value pending = call("XPENDING", key, group, "-", "+", 1_000);
    for (Value row : pending.items()) {
      call("XACK", key, group, "<" + key + row.get(0).text() + ">");
    }
    if (random.nextBoolean()) {
      call("XGROUP", "SETID", key, group, draw.pick("0", "$", draw.id(key)));
    } else {
      call("XGROUP", "DELCONSUMER", key, group, draw.consumer());
    }
  }

  private void channels() {
    String channel = draw.prefix + draw.pick("a", "ab", "b", "*", "l0", "\u00ff");
    String pattern = draw.prefix + draw.pick("*", "a*", "?", "[ab]", "[^a]", "\\*", "[a-c]b");
    switch (random.nextInt(12)) {
      case 0, 1 -> subscribe(draw.pick("SUBSCRIBE", "SSUBSCRIBE"), channel, draw.prefix + "b");
      case 2, 3 -> subscribe("PSUBSCRIBE", pattern);
      case 4 -> subscribe(draw.pick("UNSUBSCRIBE", "SUNSUBSCRIBE"), channel);
      case 5 -> subscribe("PUNSUBSCRIBE", pattern);
      case 6 -> call("PUBSUB", draw.pick("NUMSUB", "SHARDNUMSUB"), channel, draw.prefix + "b");
      case 7 -> call("PUBSUB", "CHANNELS", pattern);
      case 8 -> exchange(side -> side.subscriber, List.of(words("PING"), words("LLEN", view)));
      default -> {
        Value receivers = call(draw.pick("PUBLISH", "PUBLISH", "SPUBLISH"), channel, draw.texts(1));
        same(
            "messages",
            side -> {
              Stream<Value> messages = Stream.generate(side.subscriber::read);
              return ValkeySide.sorted(
                  receivers.with(messages.limit(Long.parseLong(receivers.text())).toList()));
            });
      }
    }
  }

  private void subscribe(String command, String... names) {
    List<String> words = words(command, List.of(names));
    send(side -> side.subscriber, List.of(words));
    Stream.of(names).forEach(_ -> reply(side -> side.subscriber, words));
  }

  @Override
  public void close() {
    referee.close();
    ours.close();
  }
}
