package io.blipmq.cluster;

/** Makes a {@link Replicator}; found with {@link java.util.ServiceLoader}. */
public interface ReplicatorProvider {
  /**
   * Returns a replicator that has not been started.
   *
   * @throws io.blipmq.api.BlipException.StorageFailed if its folder cannot be used
   */
  Replicator open(ClusterConfig config);

  /** Returns what earlier replicators of a node have left on its disk. */
  StoredRaft stored(ClusterConfig config);
}
