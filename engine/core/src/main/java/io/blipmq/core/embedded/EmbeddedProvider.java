package io.blipmq.core.embedded;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.spi.BrokerProvider;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.MessageLogProvider;
import java.util.Optional;
import java.util.ServiceLoader;

/** Opens embedded brokers for {@link BlipMQ#open}; the journal is found with ServiceLoader. */
public final class EmbeddedProvider implements BrokerProvider {
  /** For ServiceLoader. */
  public EmbeddedProvider() {}

  @Override
  public Optional<BlipMQ> open(EmbeddedOptions options) {
    return open(options, BrokerSettings.defaults());
  }

  @Override
  public Optional<BlipMQ> open(EmbeddedOptions options, BrokerSettings settings) {
    if (settings.listen().isPresent()) {
      return Optional.empty(); // the server module's provider opens brokers that listen on a port
    }
    Optional<MessageLog> log =
        options
            .journal()
            .map(folder ->
                provider()
                    .open(
                        folder.toString(),
                        options.fsyncPolicy(),
                        options.maxJournalBytes(),
                        settings.journalCheck()));
    try {
      Broker broker = Broker.open(config(options, settings), log, Environment.system());
      return Optional.of(EmbeddedBroker.ofProgram(broker));
    } catch (RuntimeException e) {
      log.ifPresent(MessageLog::close);
      throw e;
    }
  }

  /** Returns the engine's configuration for a program's options. */
  public static BrokerConfig config(EmbeddedOptions options, BrokerSettings settings) {
    BrokerConfig config =
        BrokerConfig.defaults(options.memoryLimitBytes()).withDedupWindow(options.dedupWindow());
    return config.withSubscriptions(
        config
            .subscriptions()
            .with(settings.groups())
            .withNewGroupsAtLatest(settings.newGroupsAtLatest()));
  }

  private static MessageLogProvider provider() {
    return ServiceLoader.load(MessageLogProvider.class, EmbeddedProvider.class.getClassLoader())
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                "no journal found; add io.blipmq:blipmq-journal to the class path"));
  }
}
