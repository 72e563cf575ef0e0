package io.blipmq.gateway.http.api;

import io.blipmq.core.access.Receipts;

/** The receipts that the routes of one gateway share. */
record LeasedConsumers(Receipts receipts) {
  LeasedConsumers(int maxOwners) {
    this(new Receipts(maxOwners));
  }
}
