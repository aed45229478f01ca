// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.FetchCommand;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceCommand;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.Assignment;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.OffsetContent;
import dev.weir.replica.core.OffsetQuestion;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.ReplicaReport;
import dev.weir.replica.core.ReplicaRole;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// A partition whose log could not be opened. It is there, so that who asks learns why. It is
/// opened again when descriptors, memory or space were missing, and when a corrupt log can be
/// refilled or has been salvaged. Otherwise that takes a restart.
///
/// @param reason for people
/// @param isLost whether files of the log are missing or corrupt
record OfflinePartition(TopicIdPartition id, Assignment assignment, String reason, boolean isLost)
        implements Partition {

    private static final PendingFetch OVER = () -> false;

    OfflinePartition(TopicIdPartition id, Assignment assignment, String reason) {
        this(id, assignment, reason, false);
    }

    OfflinePartition with(Assignment next) {
        return new OfflinePartition(id, next, reason, isLost);
    }

    @Override
    public Optional<PartitionStatus.Fault> fault() {
        return Optional.of(isLost ? PartitionStatus.Fault.LOST : PartitionStatus.Fault.OFFLINE);
    }

    @Override
    public void produce(ProduceCommand command, ProduceListener listener) {
        listener.onBatchReleased();
        listener.onOutcome(new ProduceOutcome.LogDirOffline(reason, false));
    }

    @Override
    public PendingFetch fetch(FetchCommand command, FetchListener listener) {
        listener.onOutcome(new FetchOutcome.LogDirOffline(reason));
        return OVER;
    }

    @Override
    public void listOffsets(
            OffsetQuestion question, OptionalInt leaderEpoch, ListOffsetsListener listener) {
        listener.onOutcome(new ListOffsetsOutcome.LogDirOffline(reason));
    }

    @Override
    public CompletableFuture<ReplicaReport> report() {
        var role =
                new ReplicaRole.Offline(
                        assignment.leaderId(), assignment.leaderEpoch(), reason, false, false);
        return CompletableFuture.completedFuture(
                new ReplicaReport(role, 0, 0, 0, Durability.FSYNC, false, List.of()));
    }

    @Override
    public CompletableFuture<OffsetContent> contentAt(long offset) {
        return CompletableFuture.completedFuture(new OffsetContent.Unreadable());
    }

    @Override
    public PartitionStatus status() {
        return new PartitionStatus(
                id,
                assignment.leaderId(),
                assignment.leaderEpoch(),
                assignment.partitionEpoch(),
                assignment.replicaIds(),
                assignment.isr(),
                false,
                0,
                0,
                0,
                0,
                Optional.of(reason),
                false,
                false,
                false);
    }
}
