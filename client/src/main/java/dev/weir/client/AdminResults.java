// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.DeletedRecords;
import dev.weir.api.v1.DescribeClusterResponse;
import dev.weir.api.v1.FetchOffsetsResponse;
import dev.weir.api.v1.FetchedOffset;
import dev.weir.api.v1.GroupPartition;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.QuorumVoter;

import org.jspecify.annotations.Nullable;

import java.util.HexFormat;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/// Helper methods for reading the protobuf messages that [Admin] returns, for example to get a
/// partition's leader or replication factor.
///
/// Callers can also use the generated protobuf getters. However, the getter of an absent `optional`
/// field returns 0, which is a valid offset. The methods here return an empty value instead.
public final class AdminResults {

    private AdminResults() {}

    /// Formats the id of a topic, directory or incarnation as lowercase hexadecimal digits, as
    /// `weir` prints it and [WeirClient#storedBatchReader] expects it.
    public static String hex(ByteString id) {
        return HexFormat.of().formatHex(id.toByteArray());
    }

    /// Returns the leader's node id, or empty if the partition has no leader.
    public static OptionalInt leader(PartitionDescription partition) {
        return partition.hasLeader() ? OptionalInt.of(partition.getLeader()) : OptionalInt.empty();
    }

    /// Returns the replication factor, which a reassignment changes only when it completes.
    public static int replicationFactor(PartitionDescription partition) {
        return partition.getReplicasCount() - partition.getAddedReplicasCount();
    }

    /// Returns whether a reassignment is queued or running.
    public static boolean isReassigning(PartitionDescription partition) {
        return partition.getTargetReplicasCount() > 0;
    }

    /// Returns the first retained offset, or empty if the leader did not respond.
    public static OptionalLong logStartOffset(PartitionDescription partition) {
        return partition.hasLogStartOffset()
                ? OptionalLong.of(partition.getLogStartOffset())
                : OptionalLong.empty();
    }

    /// Returns the end of the committed records, exclusive; empty if the leader did not respond.
    public static OptionalLong highWatermark(PartitionDescription partition) {
        return partition.hasHighWatermark()
                ? OptionalLong.of(partition.getHighWatermark())
                : OptionalLong.empty();
    }

    /// Returns the end of the committed records, exclusive; empty if the leader did not respond.
    public static OptionalLong highWatermark(GroupPartition partition) {
        return partition.hasHighWatermark()
                ? OptionalLong.of(partition.getHighWatermark())
                : OptionalLong.empty();
    }

    /// Returns the offset of the next record to read, or empty if the group has committed none.
    public static OptionalLong committedOffset(GroupPartition partition) {
        return partition.hasCommittedOffset()
                ? OptionalLong.of(partition.getCommittedOffset())
                : OptionalLong.empty();
    }

    /// Returns the high watermark minus the committed offset, or empty if either is unknown.
    public static OptionalLong lag(GroupPartition partition) {
        return partition.hasLag() ? OptionalLong.of(partition.getLag()) : OptionalLong.empty();
    }

    /// Returns a group's committed offsets as an unmodifiable map.
    public static Map<TopicPartition, Long> offsets(FetchOffsetsResponse response) {
        return response.getOffsetsList().stream()
                .collect(
                        Collectors.toUnmodifiableMap(
                                each -> new TopicPartition(each.getTopic(), each.getPartition()),
                                FetchedOffset::getOffset));
    }

    /// Returns the partition that an entry of a group's description refers to.
    public static TopicPartition topicPartition(GroupPartition partition) {
        return new TopicPartition(partition.getTopic(), partition.getPartition());
    }

    /// Returns the partition that a deletion refers to.
    public static TopicPartition topicPartition(DeletedRecords deleted) {
        return new TopicPartition(deleted.getTopic(), deleted.getPartition());
    }

    /// Returns the reason why a deletion failed, or `null` if it succeeded.
    public static ClientException.@Nullable Rejected failure(DeletedRecords deleted) {
        return deleted.hasError() ? ClientException.Rejected.of(deleted.getError()) : null;
    }

    /// Returns the node id of the active controller, or empty if there is none.
    public static OptionalInt controllerId(DescribeClusterResponse cluster) {
        return cluster.hasControllerId()
                ? OptionalInt.of(cluster.getControllerId())
                : OptionalInt.empty();
    }

    /// Returns the id of a voter's metadata directory, as [Admin#removeVoter] expects it.
    public static String directoryId(QuorumVoter voter) {
        return voter.getPeerId().substring(voter.getPeerId().indexOf('-') + 1);
    }
}
