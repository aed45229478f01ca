// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.remote.RecoveryHold;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.remote.log.RemoteLogWriter;
import dev.weir.replica.RemoteReader;

import org.jspecify.annotations.Nullable;

/// Tells the replica of a process's only tiered partition what its [TieringLeader] has verified,
/// and whether a quorum recovery holds its reads. Remote reads fail.
final class SimRemoteReader implements RemoteReader {

    private ClusterImage image = ClusterImage.EMPTY;
    private int writerEpoch;
    private @Nullable RemoteLogWriter writer;

    void setWriter(int leaderEpoch, RemoteLogWriter next) {
        writerEpoch = leaderEpoch;
        writer = next;
    }

    void setImage(ClusterImage applied) {
        image = applied;
    }

    @Override
    public boolean isHeldByRecovery(TopicIdPartition partition) {
        return RecoveryHold.holdsReads(image, partition.topicId());
    }

    @Override
    public Result read(Request request) {
        return NONE.read(request);
    }

    @Override
    public boolean allowsLocalRetention(TopicIdPartition partition, int leaderEpoch) {
        return writer != null
                && writerEpoch == leaderEpoch
                && writer.status().areLocalRecordsStored();
    }
}
