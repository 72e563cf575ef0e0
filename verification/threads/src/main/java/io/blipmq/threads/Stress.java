package io.blipmq.threads;

import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs large random programs for a given time. A seed repeats the programs but not the timing. */
public final class Stress {
  private static final int PROGRAMS_PER_SEED = 8;
  private static final List<Integer> SIZES = List.of(40, 400, 2_000);

  private Stress() {}

  /** Takes the duration in seconds and the first seed. */
  public static void main(String[] args) throws InterruptedException {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.parseLong(args[0]));
    long firstSeed = Long.parseLong(args[1]);
    System.out.println("stress for " + args[0] + " s from seed " + firstSeed);
    List<Throwable> failures =
        new Workers()
            .run(round ->
                System.nanoTime() - endNanos < 0
                    ? Optional.of(round(firstSeed + round))
                    : Optional.empty());
    System.exit(failures.isEmpty() ? 0 : 1);
  }

  private static Workers.Round round(long seed) {
    var random = new SplittableRandom(seed);
    List<Program> programs =
        Stream.generate(
                () -> Programs.random(random.nextLong(), SIZES.get(random.nextInt(SIZES.size()))))
            .limit(PROGRAMS_PER_SEED)
            .filter(Programs::isSelected)
            .toList();
    return new Workers.Round("seed " + seed, programs, seed % 2 == 0);
  }
}
