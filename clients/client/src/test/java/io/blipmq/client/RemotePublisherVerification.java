package io.blipmq.client;

import io.blipmq.api.BlipMQ;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.testng.annotations.AfterClass;

/** Run by {@link ReactiveStreamsIT}. */
public final class RemotePublisherVerification extends PublisherVerification {
  private @Nullable LoopbackBroker broker;

  @Override
  BlipMQ open() {
    broker = LoopbackBroker.inMemory();
    return broker.connect();
  }

  @AfterClass
  public void stopBroker() {
    Objects.requireNonNull(broker).close();
  }
}
