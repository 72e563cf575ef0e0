package io.blipmq.ratis;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.Replicator;
import io.blipmq.cluster.ReplicatorProvider;
import io.blipmq.cluster.StoredRaft;

/** Found by {@link java.util.ServiceLoader}. */
public final class RatisProvider implements ReplicatorProvider {
  @Override
  public Replicator open(ClusterConfig config) {
    return RatisReplicator.open(config);
  }

  @Override
  public StoredRaft stored(ClusterConfig config) {
    return new RaftFolder(config.folder());
  }
}
