package io.blipmq.server;

import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Reports missing metrics, and listeners that are open to everyone.
 *
 * @param clients the addresses for clients
 * @param keysRequired whether clients need an API key
 * @param missing the metrics address, if it could not be opened
 */
record ListenerCheck(
    List<InetSocketAddress> clients,
    BooleanSupplier keysRequired,
    Optional<InetSocketAddress> missing)
    implements Check {
  @Override
  public String name() {
    return "listeners";
  }

  @Override
  public void run(Consumer<Finding> found) {
    missing.ifPresent(address ->
        found.accept(
            new Finding(
                "metrics-off",
                Severity.WARNING,
                "Metrics are unavailable",
                "Another program was using %s when the broker started."
                    .formatted(NetUtil.toSocketAddressString(address)),
                "Set metrics.port to a free port, and restart the broker.")));
    String open =
        clients.stream()
            .filter(each -> !each.getAddress().isLoopbackAddress())
            .map(NetUtil::toSocketAddressString)
            .collect(Collectors.joining(", "));
    if (!open.isEmpty() && !keysRequired.getAsBoolean()) {
      found.accept(
          new Finding(
              "open-to-everybody",
              Severity.WARNING,
              "Anyone who can reach the broker can use it",
              "It listens on %s and does not require API keys.".formatted(open),
              "Set auth.allowed_api_keys, or listen on 127.0.0.1."));
    }
  }
}
