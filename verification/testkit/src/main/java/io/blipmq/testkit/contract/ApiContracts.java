package io.blipmq.testkit.contract;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Durability;
import io.blipmq.api.QoS;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** All contracts, for a subclass that says how to open a broker. */
public abstract class ApiContracts {
  /** Opens an empty broker; it is closed after the test. */
  protected abstract BlipMQ open();

  /** Returns the durability with which the broker confirms a message. */
  protected Durability durability() {
    return Durability.MEMORY;
  }

  /** Called when idle topics can rest or be light. A broker in a crowd checks that they are. */
  protected void idle(List<String> topics, QoS qos) {}

  @Nested
  final class Patterns extends PatternContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }

    @Override
    void idle(List<String> topics, QoS qos) {
      ApiContracts.this.idle(topics, qos);
    }
  }

  @Nested
  final class PatternTopics extends PatternTopicContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Writing extends WritingContract {
    @Override
    Durability durability() {
      return ApiContracts.this.durability();
    }

    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Reading extends ReadingContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Listening extends ListeningContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  @Tag("expects:IllegalStateException")
  final class Drains extends DrainContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Subscribers extends SubscriberContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Jobs extends JobContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Statuses extends StatusContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Positions extends PositionContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Scheduling extends ScheduleContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class ShortCalls extends ShortCallContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Requests extends RequestContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Handlers extends HandlerContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }

  @Nested
  final class Forwarding extends ForwardingContract {
    @Override
    protected BlipMQ open() {
      return ApiContracts.this.open();
    }
  }
}
