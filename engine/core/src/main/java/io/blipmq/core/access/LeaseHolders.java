package io.blipmq.core.access;

/**
 * The names under which the protocols hold leases. Operators see them, but the journal also stores
 * them with each kept lease, so they must never change: a renamed holder would not find its leases.
 */
public final class LeaseHolders {
  public static final String HTTP = "HTTP workers";
  public static final String REDIS = "Redis clients";

  private LeaseHolders() {}
}
