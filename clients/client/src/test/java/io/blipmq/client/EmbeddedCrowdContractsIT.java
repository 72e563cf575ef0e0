package io.blipmq.client;

import io.blipmq.api.BlipMQ;
import io.blipmq.core.Broker;
import io.blipmq.core.embedded.EmbeddedBroker;
import org.junit.jupiter.api.Tag;

/**
 * The contracts in a crowd, for a broker in this process. It is here because it needs a journal.
 */
@Tag("slow")
final class EmbeddedCrowdContractsIT extends CrowdContracts {
  @Override
  BlipMQ reach(Broker broker) {
    return EmbeddedBroker.ofProgram(broker);
  }

  @Override
  boolean makesLightTopics() {
    return false;
  }
}
