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
 * How Ratis is set up. Its defaults store in /tmp, listen on all addresses, take entries of 4 MB at
 * most, and answer every commit with another entry.
 */
final class RatisSettings {
  /** Around an entry of ours: its place in the log and who proposed it. */
  private static final int ENVELOPE_BYTES = 1024;

  /** Beside the bytes of an entry, its file has their number and a checksum. */
  private static final int FRAME_BYTES = 8;

  /** Entries that go to a follower in one request. */
  private static final int MOST_AT_ONCE = 32;

  private static final SizeInBytes MOST_WAITING = SizeInBytes.valueOf("512MB");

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
    // At a start nobody is disturbed: where a leader lives, the others refuse to vote.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(settings, millis(shortest / 4));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(settings, millis(shortest));
    // Whoever lost the lead may be the only one that has everything, and would wait for 10 s.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(settings, millis(2 * shortest));
    // A node that joins has just started, and may be slow; by default it has 2.4 s to answer.
    RaftServerConfigKeys.setStagingTimeout(settings, millis(Math.max(10_000, 6 * shortest)));
    // A node that comes back gets entries soon, not after the 5 s to which Ratis slows down.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(settings, "1ms,10, 100ms,50, 500ms,1000000");
    // An entry goes to the others at once instead of a millisecond after the last one.
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(settings, TimeDuration.ZERO);
    // Ratis remembers each answer for a client that asks again; ours never does.
    RaftServerConfigKeys.RetryCache.setExpiryTime(settings, millis(1000));
    RaftClientConfigKeys.Rpc.setRequestTimeout(settings, millis(3000));
  }

  private static void log(RaftProperties settings) {
    SizeInBytes largest = SizeInBytes.valueOf(Replicator.MAX_ENTRY_BYTES + ENVELOPE_BYTES);
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(settings, largest);
    // While a follower stores what it gets at once, it answers no heartbeat.
    RaftServerConfigKeys.Log.Appender.setBufferElementLimit(settings, MOST_AT_ONCE);
    RaftServerConfigKeys.Log.setWriteBufferSize(
        settings, SizeInBytes.valueOf(largest.getSize() + FRAME_BYTES));
    RaftServerConfigKeys.Write.setByteLimit(settings, MOST_WAITING);
    RaftServerConfigKeys.Log.setQueueByteLimit(settings, MOST_WAITING);
    // Nobody needs Ratis' own entry after each commit: a node that starts hears from the leader.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(settings, false);
    // Whole segments stay on the heap, outside of the broker's memory limit: 200 MB by default.
    RaftServerConfigKeys.Log.setSegmentSizeMax(settings, SizeInBytes.valueOf("4MB"));
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(settings, 1);
    // Zeros that are written far ahead reach the disk too, and double what it has to take.
    RaftServerConfigKeys.Log.setPreallocatedSize(settings, SizeInBytes.valueOf("64KB"));
    // With it, a follower takes a request for a repeat of one that it is still storing if both
    // begin alike, and acknowledges further entries in it that it never stores.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(settings, false);
    RaftServerConfigKeys.Log.setPurgeGap(settings, 1);
    // A node that is too far behind copies the journal; Ratis only tells it.
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(settings, false);
  }

  private static TimeDuration millis(long millis) {
    return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
  }
}
