// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.status.ReplicaDiagnostics;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// A placeholder for a partition whose log could not be opened. It fails every request with the
/// reason.
///
/// The open is retried if it failed for lack of file descriptors, memory or disk space, once a
/// corrupt log can be replicated again or has been salvaged, or once a torn tail has been recorded.
/// Any other failure requires a restart.
///
/// @param reason a human-readable cause
/// @param cause the fault that is reported to the controller
record OfflinePartition(
        TopicIdPartition id,
        PartitionAssignment assignment,
        String reason,
        PartitionStatus.Fault cause)
        implements Partition {

    private static final PendingFetch COMPLETED = () -> false;

    OfflinePartition(TopicIdPartition id, PartitionAssignment assignment, String reason) {
        this(id, assignment, reason, PartitionStatus.Fault.OFFLINE);
    }

    OfflinePartition with(PartitionAssignment next) {
        return new OfflinePartition(id, next, reason, cause);
    }

    @Override
    public Optional<PartitionStatus.Fault> fault() {
        return Optional.of(cause);
    }

    @Override
    public void produce(ProduceParams command, ProduceListener listener) {
        listener.onOutcome(new ProduceOutcome.LogDirOffline(reason, false));
        listener.onBatchReleased();
    }

    @Override
    public PendingFetch fetch(FetchParams command, FetchListener listener) {
        listener.onOutcome(new FetchOutcome.LogDirOffline(reason));
        return COMPLETED;
    }

    @Override
    public void listOffsets(
            OffsetQuery query, OptionalInt leaderEpoch, ListOffsetsListener listener) {
        listener.onOutcome(new ListOffsetsOutcome.LogDirOffline(reason));
    }

    @Override
    public CompletableFuture<ReplicaDiagnostics> report() {
        var role =
                new ReplicaRole.Offline(
                        assignment.leaderId(), assignment.leaderEpoch(), reason, false, false);
        return CompletableFuture.completedFuture(
                new ReplicaDiagnostics(
                        role, 0, 0, 0, 0, 0, Durability.FSYNC, false, List.of(), Optional.empty()));
    }

    @Override
    public CompletableFuture<OffsetInspection> contentAt(long offset) {
        return CompletableFuture.completedFuture(new OffsetInspection.Unreadable());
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
                0,
                0,
                Optional.of(reason),
                false,
                false,
                false);
    }
}
