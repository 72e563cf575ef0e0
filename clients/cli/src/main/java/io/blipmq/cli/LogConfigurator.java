package io.blipmq.cli;

import ch.qos.logback.classic.spi.ConfiguratorRank;
import io.blipmq.server.log.LogSetup;

/** Configures Logback for the command. The server, as a library, leaves logging alone. */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_HIGH_PRIORITY)
public final class LogConfigurator extends LogSetup {
  /** Called by Logback, which loads this class as a service. */
  public LogConfigurator() {}
}
