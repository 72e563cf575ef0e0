package io.blipmq.server.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/** Drops the error that Ratis logs when a request reaches a node that is starting or stopping. */
final class StoppingNodeFilter extends Filter<ILoggingEvent> {
  private static final String NOT_READY =
      "org.apache.ratis.protocol.exceptions.ServerNotReadyException";

  @Override
  public FilterReply decide(ILoggingEvent event) {
    IThrowableProxy thrown = event.getThrowableProxy();
    return thrown != null
            && thrown.getClassName().equals(NOT_READY)
            && event.getLoggerName().startsWith("org.apache.ratis.")
        ? FilterReply.DENY
        : FilterReply.NEUTRAL;
  }
}
