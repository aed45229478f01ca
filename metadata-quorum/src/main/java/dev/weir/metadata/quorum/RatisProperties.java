// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Builds the Ratis configuration. The comments explain why each default is overridden (ADR 0005).
final class RatisProperties {

    private static final int RETAINED_SNAPSHOTS = 3;
    private static final int PREALLOCATED_BYTES = 1 << 20;

    private RatisProperties() {}

    static RaftProperties of(Path raftPath, QuorumConfig config, int port, boolean isSoleVoter) {
        var properties = new RaftProperties();
        // The default directory is under /tmp.
        RaftServerConfigKeys.setStorageDir(properties, List.of(raftPath.toFile()));
        network(properties, config.listener().host(), port);

        elections(properties, config.tuning(), isSoleVoter);
        log(properties, config.tuning().snapshots());
        snapshots(properties, config.tuning().snapshots());
        return properties;
    }

    private static void network(RaftProperties properties, String host, int port) {
        GrpcConfigKeys.Server.setHost(properties, host);
        GrpcConfigKeys.Server.setPort(properties, port);
    }

    private static void elections(
            RaftProperties properties, QuorumConfig.Tuning tuning, boolean isSoleVoter) {
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, ms(tuning.electionTimeoutMs()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, ms(tuning.maxElectionTimeoutMs()));
        // A sole voter need not wait for others.
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
                properties, ms(isSoleVoter ? 20 : FirstElectionRetrier.MIN_DELAY_MS));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                properties, ms(isSoleVoter ? 40 : FirstElectionRetrier.MAX_DELAY_MS));
        // A vote is flushed before it is sent. The default of 3 s would undercut
        // AdaptiveElectionTimeouts.
        RaftServerConfigKeys.Rpc.setRequestTimeout(properties, ms(20_000));
        // A new voter flushes its term and a snapshot before it responds. Ratis initializes its
        // last response time to one election timeout in the past.
        RaftServerConfigKeys.setStagingTimeout(
                properties, ms(15_000L + tuning.maxElectionTimeoutMs()));
        // By default, a leader that lost its majority starts no election for 10 s.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, ms(2_000));
        // After this time, entries for an unreachable follower are resent only as often as
        // heartbeats.
        RaftServerConfigKeys.Rpc.setSlownessTimeout(properties, ms(10_000));
        // By default, a peer that has been unreachable for 20 s is retried only every 5 s.
        // After the last listed attempt, Ratis retries without a delay.
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(
                properties, "1ms,10, 200ms," + Integer.MAX_VALUE);
    }

    private static void log(RaftProperties properties, QuorumConfig.SnapshotConfig snapshots) {
        // This limits the size of an entry. The write buffer must hold one, including its framing.
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
                properties, SizeInBytes.valueOf("1MB"));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf("1028KB"));
        // By default a follower holds entries back until the previous ones are flushed. If a
        // snapshot is installed in that time, the held entries make the log worker fail.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        // Only whole segments are purged.
        var segmentBytes = snapshots.segmentBytes();
        RaftServerConfigKeys.Log.setPreallocatedSize(
                properties, SizeInBytes.valueOf(Math.min(segmentBytes, PREALLOCATED_BYTES)));
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(segmentBytes));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("16MB"));
        // By default, one dead voter prevents the log from ever being purged.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(
                properties, snapshots.retainedEntries());
        // Appends an extra entry after commits, which sends the commit index to the followers
        // immediately. Otherwise they would learn it from the next heartbeat, half an election
        // timeout later, and a new partition leader would have to wait that long.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, true);
    }

    private static void snapshots(
            RaftProperties properties, QuorumConfig.SnapshotConfig snapshots) {
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, snapshots.entries());
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, RETAINED_SNAPSHOTS);
        // Send snapshots in chunks, because the notification mode can loop in this Ratis version.
        RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, true);
    }

    private static TimeDuration ms(long ms) {
        return TimeDuration.valueOf(ms, TimeUnit.MILLISECONDS);
    }
}
