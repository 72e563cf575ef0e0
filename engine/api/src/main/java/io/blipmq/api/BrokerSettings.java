package io.blipmq.api;

/**
 * The defaults of an embedded broker for its groups, passed to {@link BlipMQ#open(EmbeddedOptions,
 * BrokerSettings)}. Immutable; the {@code with…} methods return changed copies.
 */
public final class BrokerSettings {
  private static final BrokerSettings DEFAULTS =
      new BrokerSettings(GroupSettings.unchanged(), false);

  private final GroupSettings groups;
  private final boolean newGroupsAtLatest;

  private BrokerSettings(GroupSettings groups, boolean newGroupsAtLatest) {
    this.groups = groups;
    this.newGroupsAtLatest = newGroupsAtLatest;
  }

  /** Returns the settings of a broker that is opened without any. */
  public static BrokerSettings defaults() {
    return DEFAULTS;
  }

  /** Sets the ack deadline and the retries of subscriptions that have none of their own. */
  public BrokerSettings withGroups(GroupSettings defaults) {
    return new BrokerSettings(defaults, newGroupsAtLatest);
  }

  /** Makes a new group that names no position start at the latest message, not the earliest. */
  public BrokerSettings withNewGroupsAtLatest(boolean latest) {
    return new BrokerSettings(groups, latest);
  }

  /** Returns the defaults that {@link #withGroups} has set. */
  public GroupSettings groups() {
    return groups;
  }

  /** Returns whether a new group that names no position starts at the latest message. */
  public boolean newGroupsAtLatest() {
    return newGroupsAtLatest;
  }
}
