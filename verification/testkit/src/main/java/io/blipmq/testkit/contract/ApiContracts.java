package io.blipmq.testkit.contract;

import io.blipmq.api.BlipMQ;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** All contracts, for a subclass that says how to open a broker. */
public abstract class ApiContracts {
  /** Opens an empty broker without a journal; it is closed after the test. */
  protected abstract BlipMQ open();

  @Nested
  final class Writing extends WritingContract {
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
