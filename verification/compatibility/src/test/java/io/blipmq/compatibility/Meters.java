package io.blipmq.compatibility;

import io.blipmq.api.BlipMQ;
import io.blipmq.micrometer.BlipMetrics;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Describes the meters that the library registers with Micrometer. */
final class Meters {
  private Meters() {}

  static List<Facts> describe() {
    Set<String> facts = new TreeSet<>();
    try (BlipMQ broker = BlipMQ.open()) {
      broker.topic("orders").subscribe("billing").close();
      var registry = new SimpleMeterRegistry();
      BlipMetrics.of(broker).withTopic("orders").withGroup("orders", "billing").bindTo(registry);
      for (Meter meter : registry.getMeters()) {
        Meter.Id id = meter.getId();
        facts.add(id.getName() + " " + id.getType() + " in " + id.getBaseUnit());
        id.getTags()
            .forEach(tag -> facts.add(id.getName() + " " + tag.getKey() + "=" + tag.getValue()));
      }
    }
    return List.of(new Facts("BlipMetrics", facts));
  }
}
