package io.blipmq.core.embedded;

import io.blipmq.api.BlipMQ;
import io.blipmq.testkit.contract.ApiContracts;

/** What the API promises, kept by a broker in this process. */
final class EmbeddedContractsTest extends ApiContracts {
  @Override
  protected BlipMQ open() {
    return BlipMQ.open();
  }
}
