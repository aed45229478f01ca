// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.DiskHeadroom;
import dev.weir.log.LogConfig;
import dev.weir.log.disk.WritePriority;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.replication.ReplicaMessage;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/// Determines how much a partition of a coordinator's topic, such as `__consumer_offsets`, can
/// still grow, from the free disk space of its leader and followers (ADR 0047).
///
/// A write commits only if at least `min.insync.replicas` replicas can store it, so free space on
/// the leader alone is not enough. Followers that are low on space therefore report their free
/// space in their replication acknowledgements. The leader ignores the fullest followers as long as
/// enough other in-sync replicas remain. For example, with three in-sync replicas and a minimum of
/// two, one follower's full disk does not restrict clients.
///
/// A follower is thus protected from a client's writes only while the minimum needs it. It may
/// already be full when another replica fails, and then counts as a second failure. While the
/// minimum needs a full follower, the partition commits only as fast as that follower's compaction
/// frees space.
///
/// Used only on the partition's serial executor (its mailbox), except where noted.
final class DiskHeadroomTracker {

    private record Report(AssignedReplica follower, long bytes) {}

    private final Supplier<DiskHeadroom> localDisk;

    /// The followers that have reported low space in this leader epoch, by node id.
    private final Map<Integer, Report> reports = new HashMap<>();

    private @Nullable PartitionAssignment assignment;
    private int minIsr;
    private boolean isCoordinatorLog;
    private volatile @Nullable Report limitingReport;

    /// @param localDisk returns the headroom of this replica's disk; must be thread-safe
    DiskHeadroomTracker(Supplier<DiskHeadroom> localDisk) {
        this.localDisk = localDisk;
    }

    void onImage(ReplicaEvent.ImageChanged image, LogConfig config) {
        var next = image.assignment();
        if (assignment != null && assignment.leaderEpoch() != next.leaderEpoch()) {
            reports.clear();
        }
        assignment = next;
        minIsr = Math.min(image.config().minInsyncReplicas(), next.replicationFactor());
        isCoordinatorLog = config.priority() != WritePriority.NORMAL;
        if (isCoordinatorLog) {
            selectLimitingReport(next);
        }
    }

    /// Adds this disk's headroom to an acknowledgement if it is low. Returns any other message
    /// unchanged.
    ReplicaEffect.Send withHeadroom(ReplicaEffect.Send send) {
        if (!isCoordinatorLog || !(send.message() instanceof ReplicaMessage.Ack ack)) {
            return send;
        }
        long bytes = Math.max(0, localDisk.get().followerBytes());
        return bytes < DiskHeadroom.AMPLE_BYTES
                ? new ReplicaEffect.Send(send.toNode(), send.lane(), ack.withHeadroom(bytes))
                : send;
    }

    void onAck(int nodeId, ReplicaMessage.Ack ack) {
        var current = assignment;
        if (!isCoordinatorLog || current == null || ack.leaderEpoch() != current.leaderEpoch()) {
            return;
        }
        if (ack.headroomBytes() != ReplicaMessage.Ack.AMPLE_HEADROOM) {
            current.replica(nodeId)
                    .ifPresent(
                            follower ->
                                    reports.put(nodeId, new Report(follower, ack.headroomBytes())));
            selectLimitingReport(current);
        } else if (reports.remove(nodeId) != null) {
            selectLimitingReport(current);
        }
    }

    private void selectLimitingReport(PartitionAssignment current) {
        limitingReport =
                reports.values().stream()
                        .filter(report -> current.isr().contains(report.follower().nodeId()))
                        .sorted(Comparator.comparingLong(Report::bytes))
                        .skip(Math.max(0, current.isr().size() - minIsr))
                        .findFirst()
                        .orElse(null);
    }

    /// Returns whether a follower that the minimum ISR needs is low on space. Thread-safe.
    boolean isRequiredFollowerLow() {
        return limitingReport != null;
    }

    /// Returns the headroom of this replica's disk, or of a required follower's if that is less.
    /// Thread-safe.
    DiskHeadroom headroom() {
        var local = localDisk.get();
        var report = limitingReport;
        if (report == null || report.bytes() >= local.followerBytes()) {
            return local;
        }
        // All nodes divide their reserve in the same way.
        long leaderOnlyBytes = local.leaderBytes() - local.followerBytes();
        return new DiskHeadroom(
                report.follower().directoryId(), report.bytes(), report.bytes() + leaderOnlyBytes);
    }
}
