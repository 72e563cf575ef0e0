package io.blipmq.client;

import io.blipmq.api.BlipMQ;
import io.blipmq.testkit.contract.ApiContracts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** What the API promises, kept over a socket. */
final class RemoteContractsIT extends ApiContracts {
  private LoopbackBroker broker;

  @BeforeEach
  void startBroker() {
    broker = LoopbackBroker.inMemory();
  }

  @AfterEach
  void stopBroker() {
    broker.close();
  }

  @Override
  protected BlipMQ open() {
    return broker.connect();
  }
}
