package io.blipmq.ratis;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.Member;
import io.blipmq.cluster.Replicator;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Configures Ratis. By default Ratis stores in /tmp, listens on all addresses, limits entries to 4
 * MB, and writes an extra entry after every commit.
 */
final class RatisSettings {
  /** Room for the metadata that Ratis adds to an entry: its position and its proposer. */
  private static final int ENVELOPE_BYTES = 1024;

  /** Room for the length and the checksum of an entry in its file. */
  private static final int FRAME_BYTES = 8;

  /** The maximum number of entries in one request to a follower. */
  private static final int MAX_ENTRIES_PER_REQUEST = 32;

  private static final SizeInBytes MAX_QUEUED_BYTES = SizeInBytes.valueOf("512MB");

  private RatisSettings() {}

  static RaftProperties of(ClusterConfig config, Member self) {
    var settings = new RaftProperties();
    RaftConfigKeys.Rpc.setType(settings, SupportedRpcType.GRPC);
    RaftServerConfigKeys.setStorageDir(settings, List.of(config.folder().toFile()));
    RaftServerConfigKeys.setRemovedGroupsDir(
        settings, new File(config.folder().toFile(), "removed"));
    addresses(settings, self);
    times(settings, config.electionTimeout());
    log(settings);
    return settings;
  }

  private static void addresses(RaftProperties settings, Member self) {
    GrpcConfigKeys.Server.setHost(settings, self.host());
    GrpcConfigKeys.Admin.setHost(settings, self.host());
    GrpcConfigKeys.Client.setHost(settings, self.host());
    GrpcConfigKeys.Server.setPort(settings, self.port());
  }

  private static void times(RaftProperties settings, Duration electionTimeout) {
    long shortest = electionTimeout.toMillis();
    RaftServerConfigKeys.Rpc.setTimeoutMin(settings, millis(shortest));
    RaftServerConfigKeys.Rpc.setTimeoutMax(settings, millis(2 * shortest));
    // An early first election is harmless: nodes that hear a leader refuse to vote.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(settings, millis(shortest / 4));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(settings, millis(shortest));
    // A former leader may be the only node with all entries; by default it waits 10 s to run again.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(settings, millis(2 * shortest));
    // A node that joins has just started, and may be slow; by default it has 2.4 s to answer.
    RaftServerConfigKeys.setStagingTimeout(settings, millis(Math.max(10_000, 6 * shortest)));
    // Retry often, so that a returning node does not wait for Ratis' default backoff of 5 s.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(settings, "1ms,10, 100ms,50, 500ms,1000000");
    // Send each entry at once, instead of waiting a millisecond after the previous one.
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(settings, TimeDuration.ZERO);
    // Ratis caches each reply for clients that retry; ours never does.
    RaftServerConfigKeys.RetryCache.setExpiryTime(settings, millis(1000));
    RaftClientConfigKeys.Rpc.setRequestTimeout(settings, millis(3000));
  }

  private static void log(RaftProperties settings) {
    SizeInBytes largest = SizeInBytes.valueOf(Replicator.MAX_ENTRY_BYTES + ENVELOPE_BYTES);
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(settings, largest);
    // A follower answers no heartbeat while it stores a request, so keep requests small.
    RaftServerConfigKeys.Log.Appender.setBufferElementLimit(settings, MAX_ENTRIES_PER_REQUEST);
    RaftServerConfigKeys.Log.setWriteBufferSize(
        settings, SizeInBytes.valueOf(largest.getSize() + FRAME_BYTES));
    RaftServerConfigKeys.Write.setByteLimit(settings, MAX_QUEUED_BYTES);
    // Entries wait for the disk on the heap, and the queue must take the largest one.
    long queuedBytes =
        Math.clamp(
            Runtime.getRuntime().maxMemory() / 8, largest.getSize(), MAX_QUEUED_BYTES.getSize());
    RaftServerConfigKeys.Log.setQueueByteLimit(settings, SizeInBytes.valueOf(queuedBytes));
    // A power cut could keep a later entry of one sync and lose an earlier one. LogRepair cannot
    // tell that from damage, so each entry gets its own sync.
    RaftServerConfigKeys.Log.setForceSyncNum(settings, 1);
    // Skip the extra entry after each commit: a starting node learns the commit index from the
    // leader.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(settings, false);
    // Whole segments stay on the heap, outside of the broker's memory limit: 200 MB by default.
    RaftServerConfigKeys.Log.setSegmentSizeMax(settings, SizeInBytes.valueOf("4MB"));
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(settings, 1);
    // Preallocated zeros are written to disk too, and would double the bytes written.
    RaftServerConfigKeys.Log.setPreallocatedSize(settings, SizeInBytes.valueOf("64KB"));
    // With composed appends, a follower mistakes a request for a repeat if it begins like one in
    // progress, and acknowledges entries that it never stores.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(settings, false);
    RaftServerConfigKeys.Log.setPurgeGap(settings, 1);
    // A node that is too far behind copies the journal itself; Ratis only notifies it.
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(settings, false);
  }

  private static TimeDuration millis(long millis) {
    return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
  }
}
