package io.blipmq.journal;

import io.blipmq.core.Broker;
import io.blipmq.core.port.Serials;
import io.blipmq.core.registry.Numbering;
import io.blipmq.core.registry.SerialCounter;
import io.blipmq.core.registry.recovery.EngineNeeds;
import java.util.List;
import java.util.random.RandomGenerator;

/** Makes a broker as old as billions of topics and subscriptions would. */
public final class SimulationAge {
  private SimulationAge() {}

  /** Leaves only a few numbers in the current laps, so that the lowest ones are soon reused. */
  public static void apply(Broker broker, RandomGenerator random) {
    Numbering numbering = ((EngineNeeds) broker.explainer().engine().needs()).topics().numbering();
    for (SerialCounter counter : List.of(numbering.topics(), numbering.subscriptions())) {
      counter.reach(Serials.of(Serials.lap(counter.last()), Integer.MAX_VALUE - random.nextInt(4)));
      SimulationTrace.say("aged to serial %d", counter.last());
    }
  }
}
