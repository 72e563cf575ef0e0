package io.blipmq.gateway.connection;

import io.blipmq.core.explain.Amounts;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reports clients that have stopped reading.
 *
 * @param patience how long a client may read nothing
 */
public record ConnectionCheck(BufferMemory buffers, Duration patience) implements Check {
  private static final int MAX_NAMED = 3;

  @Override
  public String name() {
    return "connections";
  }

  @Override
  public void run(Consumer<Finding> found) {
    List<BufferMemory.Stalled> stalled = buffers.stalled(patience);
    if (!stalled.isEmpty()) {
      BufferMemory.Stalled longest = stalled.getFirst();
      found.accept(
          new Finding(
              "connections-not-reading",
              Severity.WARNING,
              Amounts.count(stalled.size(), "client")
                  + (stalled.size() == 1 ? " does" : " do")
                  + " not read",
              "%s has read nothing for %s, and has %s buffered.%s"
                  .formatted(
                      ConnectionLog.text(longest.peer()),
                      Amounts.duration(longest.since()),
                      Amounts.bytes(longest.bytes()),
                      others(stalled)),
              "Find out what is keeping the client busy, or close its connection; its"
                  + " unacknowledged messages then go to other consumers."));
    }
  }

  private static String others(List<BufferMemory.Stalled> stalled) {
    if (stalled.size() == 1) {
      return "";
    }
    List<String> some =
        stalled.stream()
            .skip(1)
            .limit(MAX_NAMED)
            .map(one -> ConnectionLog.text(one.peer()))
            .toList();
    int more = stalled.size() - 1 - some.size();
    return " Likewise " + String.join(", ", some) + (more > 0 ? " and " + more + " more." : ".");
  }
}
