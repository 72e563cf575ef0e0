package io.blipmq.server.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.api.Test;

final class StoppingNodeFilterTest {
  private static final String RATIS = "org.apache.ratis.server.RaftServer$Division";
  private static final String NOT_READY =
      "org.apache.ratis.protocol.exceptions.ServerNotReadyException";

  private static FilterReply decide(String logger, String exception) {
    var event = new LoggingEvent();
    event.setLoggerName(logger);
    event.setThrowableProxy(
        new ThrowableProxy(new Exception()) {
          @Override
          public String getClassName() {
            return exception;
          }
        });
    return new StoppingNodeFilter().decide(event);
  }

  @Test
  void dropsOnlyTheErrorOfRatisForANodeThatIsNotReady() {
    assertThat(decide(RATIS, NOT_READY)).isEqualTo(FilterReply.DENY);
    assertThat(decide(RATIS, "java.io.IOException")).isEqualTo(FilterReply.NEUTRAL);
    assertThat(decide("io.blipmq.ratis.Membership", NOT_READY)).isEqualTo(FilterReply.NEUTRAL);
  }
}
