package io.blipmq.fuzz;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Writes the seed inputs of the targets, and passes Jazzer's inputs to one target. */
public final class Campaign {
  private static final Map<String, Target> TARGETS =
      Map.of(
          "frames", new FrameTarget(),
          "mqtt", new MqttTarget(),
          "redis", new RedisTarget(),
          "journal", new JournalTarget(),
          "filters", new FilterTarget(),
          "cron", new CronTarget(),
          "ids", new IdTarget(),
          "tokens", new TokenTarget());

  private static final String FUZZED = System.getProperty("blipmq.fuzz.target", "");

  private Campaign() {}

  /**
   * Writes each target's seeds to its corpus, and prints its name. The arguments are the
   * repository, the campaign's folder, and the targets if not all are wanted.
   */
  public static void main(String[] args) throws IOException {
    List<String> named = List.of(args).subList(2, args.length);
    for (String name : named.isEmpty() ? names() : named) {
      List<byte[]> seeds = target(name).seeds(new Seeds(Path.of(args[0])));
      Path corpus = Files.createDirectories(Path.of(args[1], name, "corpus"));
      for (int i = 0; i < seeds.size(); i++) {
        Files.write(corpus.resolve("seed-" + i), seeds.get(i));
      }
      System.out.println(name);
    }
  }

  /** Jazzer calls this method with each input. */
  public static void fuzzerTestOneInput(byte[] input) {
    target(FUZZED).check(input);
  }

  static List<String> names() {
    return List.copyOf(new TreeMap<>(TARGETS).keySet());
  }

  static Target target(String name) {
    Target target = TARGETS.get(name);
    if (target == null) {
      throw new IllegalArgumentException("there is no target " + name + "; use one of " + names());
    }
    return target;
  }
}
