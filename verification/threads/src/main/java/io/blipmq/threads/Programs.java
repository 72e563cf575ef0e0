package io.blipmq.threads;

import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.threads.Program.Behavior;
import io.blipmq.threads.Program.Load;
import io.blipmq.threads.Program.Route;
import io.blipmq.threads.Program.Send;
import io.blipmq.threads.Program.Style;
import io.blipmq.threads.Program.Upset;
import io.blipmq.threads.Program.Way;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists the programs of the contract, and draws random ones. */
final class Programs {
  static final int CONCURRENCY = 3;

  private static final Pattern SELECTED =
      Pattern.compile(System.getProperty("blipmq.programs", ""));

  /** An event bus inside one program. It has the most shortcuts, so it gets extra draws. */
  private static final Route BUS = new Route(false, QoS.AT_MOST_ONCE, false);

  private static final Style SHORT_STYLE = new Style(Way.SUBSCRIBE, false, Pool.DEFAULT, 1);

  private Programs() {}

  /** Returns whether the property {@code blipmq.programs}, if set, matches part of its text. */
  static boolean isSelected(Program program) {
    return SELECTED.pattern().isEmpty() || SELECTED.matcher(program.toString()).find();
  }

  /** Returns every combination of route, way to consume, executor and handler. */
  static List<Program> all() {
    List<Program> all = new ArrayList<>();
    for (Route route : routes()) {
      if (!route.grouped()) {
        behaviors(SHORT_STYLE).forEach(behavior -> all.add(withShortCalls(route, behavior)));
      }
      for (Style style : styles()) {
        for (Behavior behavior : behaviors(style)) {
          all.add(small(route, style, behavior, List.of(Send.BLOCKING, Send.ASYNC), List.of()));
        }
        if (style.way().returnsListening() && !style.pool().breaks()) {
          List<Upset> drains = List.of(Upset.DRAIN, Upset.DRAIN);
          all.add(small(route, style, Behavior.THROWS, List.of(Send.BLOCKING, Send.ASYNC), drains));
        }
        if (!style.pool().breaks()) {
          List<Upset> upsets =
              style.way() == Way.SPRING
                  ? List.of()
                  : List.of(Upset.REPLACE_READER, Upset.REPLACE_READER);
          all.add(
              small(
                  route,
                  style,
                  Behavior.RETURNS,
                  List.of(Send.REQUEST, Send.REQUEST_ASYNC),
                  upsets));
        }
      }
    }
    return all;
  }

  /** These calls take no options, and a request of theirs has QoS 1 and no key. */
  private static Program withShortCalls(Route route, Behavior behavior) {
    boolean asks = behavior == Behavior.RETURNS && route.qos() == QoS.AT_LEAST_ONCE;
    List<Send> sends = List.of(Send.BY_NAME, asks ? Send.REQUEST_ONCE : Send.ASYNC);
    return small(route, SHORT_STYLE, behavior, sends, List.of());
  }

  private static Program small(
      Route route, Style style, Behavior behavior, List<Send> sends, List<Upset> upsets) {
    var load =
        new Load(sends, 5, style.concurrency() == 1 ? 0 : 2, 0, OverflowPolicy.DROP_OLDEST, 0);
    return new Program(route, List.of(style), behavior, load, upsets);
  }

  /** Draws a program in which a publisher sends at most {@code maxEach} messages. */
  static Program random(long seed, int maxEach) {
    var random = new SplittableRandom(seed);
    Route route = random.nextInt(4) == 0 ? BUS : pick(random, routes());
    if (!route.grouped() && random.nextInt(8) == 0) {
      return withShortCalls(
          route, random.nextBoolean() ? Behavior.RETURNS : pick(random, behaviors(SHORT_STYLE)));
    }
    Style style = style(random);
    Behavior behavior = random.nextInt(3) == 0 ? Behavior.RETURNS : pick(random, behaviors(style));
    List<Style> readers = new ArrayList<>(List.of(style));
    List<Upset> upsets = new ArrayList<>();
    boolean steady = !style.pool().breaks() && !behavior.endsConsumer();
    if (steady) {
      Style second = style(random);
      if (random.nextInt(4) == 0
          && !second.pool().breaks()
          && behavior != Behavior.CLOSES_READER
          && behavior != Behavior.DRAINS) {
        // An interrupt may stop the first reader, and must not hit a handler that borrows its
        // thread.
        boolean borrows =
            second.way() == Way.CALLBACK
                || second.pool() == Pool.DIRECT
                || second.pool() == Pool.CALLER_RUNS;
        readers.add(borrows ? 0 : 1, second);
      }
      for (int i = random.nextInt(-3, 4); i > 0; i--) {
        upsets.add(route.remote() && random.nextBoolean() ? Upset.CUT : Upset.REPLACE_READER);
      }
      if (readers.size() == 1 && style.way().returnsListening() && random.nextBoolean()) {
        upsets.add(random.nextInt(upsets.size() + 1), Upset.DRAIN);
      }
    }
    return new Program(
        route,
        readers,
        behavior,
        load(random, maxEach, steady && !upsets.contains(Upset.CUT)),
        upsets);
  }

  private static Load load(SplittableRandom random, int maxEach, boolean answersAll) {
    int capacity = random.nextBoolean() ? 0 : 1 << random.nextInt(5);
    // A publisher applies the capacity only once for each chunk, so an overflow needs more
    // messages.
    int each = capacity > 0 ? random.nextInt(maxEach / 2, maxEach) : random.nextInt(2, maxEach / 3);
    List<Send> sends =
        Stream.of(Send.values())
            .filter(send -> send != Send.BY_NAME && send != Send.REQUEST_ONCE)
            .filter(send -> !send.isRequest() || (answersAll && capacity == 0))
            .toList();
    return new Load(
        Stream.generate(() -> pick(random, sends)).limit(random.nextInt(1, 3)).toList(),
        each,
        random.nextInt(3),
        capacity,
        pick(random, List.of(OverflowPolicy.DROP_OLDEST, OverflowPolicy.DROP_NEW)),
        pick(random, List.of(0, 1, 2, 4)));
  }

  /** Listeners get extra draws. Spring adds only a listener, at a high cost to start. */
  private static Style style(SplittableRandom random) {
    Way way = random.nextInt(3) == 0 ? Way.LISTEN : pick(random, List.of(Way.values()));
    Way drawn = way.ownsConsumer() ? Way.ON_MESSAGE : way;
    return pick(random, styles().stream().filter(style -> style.way() == drawn).toList());
  }

  private static <T> T pick(SplittableRandom random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static List<Route> routes() {
    List<Route> routes = new ArrayList<>();
    for (boolean remote : List.of(false, true)) {
      for (QoS qos : QoS.values()) {
        routes.add(new Route(remote, qos, false));
        routes.add(new Route(remote, qos, true));
      }
    }
    return routes;
  }

  private static List<Style> styles() {
    List<Style> styles = new ArrayList<>();
    for (Way way : EnumSet.complementOf(EnumSet.of(Way.SUBSCRIBE))) {
      for (Pool pool :
          way == Way.LISTEN || way == Way.FLOW ? List.of(Pool.values()) : List.of(Pool.DEFAULT)) {
        styles.add(new Style(way, false, pool, 1));
        if (way == Way.LISTEN || way == Way.SPRING) {
          styles.add(new Style(way, false, pool, CONCURRENCY));
        }
      }
      if (way != Way.SPRING) {
        styles.add(new Style(way, true, Pool.DEFAULT, 1));
      }
    }
    return styles;
  }

  /** A broken executor runs no handler, and a Spring listener ends only with its consumer. */
  private static List<Behavior> behaviors(Style style) {
    return style.pool().breaks()
        ? List.of(Behavior.RETURNS)
        : Stream.of(Behavior.values())
            .filter(one -> style.way() != Way.SPRING || one != Behavior.CLOSES_READER)
            .filter(one ->
                (one != Behavior.UNSUBSCRIBES && one != Behavior.DRAINS)
                    || style.way().returnsListening())
            .toList();
  }
}
