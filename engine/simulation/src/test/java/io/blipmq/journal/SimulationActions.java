package io.blipmq.journal;

import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/**
 * Weighted actions. Each seed switches some off and reweights the rest, so that histories reach
 * states that an even mix would never build up, such as a long backlog.
 */
public final class SimulationActions {
  private final Random random;
  private final NavigableMap<Integer, Runnable> byWeight = new TreeMap<>();
  private int total;

  public SimulationActions(Random random) {
    this.random = random;
  }

  /** Adds an action that a third of the seeds leave out. A rare action has the weight 1. */
  public void add(int weight, Runnable action) {
    if (random.nextInt(3) > 0) {
      always(weight, action);
    }
  }

  /** Adds an action that every seed has. */
  public void always(int weight, Runnable action) {
    byWeight.put(total, action);
    total += weight << random.nextInt(3);
  }

  /** Runs one random action. */
  public void step() {
    byWeight.floorEntry(random.nextInt(total)).getValue().run();
  }
}
