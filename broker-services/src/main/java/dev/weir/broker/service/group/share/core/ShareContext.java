// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/// The state that all parts of one share group use: its settings, its timers and its coordinator.
///
/// Not thread-safe.
final class ShareContext {

    /// Longer than the interval at which refused polls and scans are retried.
    private static final int DISK_LIMIT_REPORTED_MS = 10_000;

    final String group;
    final ShareGroupHost host;
    final ShareTimers timers = new ShareTimers();

    /// The partitions that the next [ShareGroup#drain] has to visit.
    final SortedSet<TopicIdPartition> dirtyPartitions = new TreeSet<>();

    ShareGroupConfig config = new ShareGroupConfig(Map.of());

    /// The number of partitions in which the group has state.
    int partitionCount;

    /// Whether the group had a member or a waiting session at the last [ShareGroup#drain].
    boolean hasWorkers;

    private long diskLimitedUntilMs = Long.MIN_VALUE;

    ShareContext(String group, ShareGroupHost host) {
        this.group = group;
        this.host = host;
    }

    long nowMs() {
        return host.time().nowMs();
    }

    long wallMs() {
        return host.time().wallMs();
    }

    /// Returns whether this run of a node is registered and not fenced.
    boolean isUnfenced(UUID incarnation) {
        return host.image().brokers().all().stream()
                .anyMatch(broker -> !broker.isFenced() && broker.incarnation().equals(incarnation));
    }

    void writeTombstone(ShareRecord.Key key) {
        host.write(new ShareRecord.Removed(key));
    }

    /// Returns whether the disk has space to admit or lock further records. On a full disk, they
    /// are refused before acknowledgements are, because expired locks use up delivery attempts.
    boolean hasDiskSpaceForDeliveries(long bytes) {
        boolean hasSpace = host.admitsWrite(bytes + ShareSizes.ACKNOWLEDGEMENT_MARGIN_BYTES, false);
        if (!hasSpace) {
            diskLimitedUntilMs = nowMs() + DISK_LIMIT_REPORTED_MS;
        }
        return hasSpace;
    }

    /// Returns whether [#hasDiskSpaceForDeliveries] has refused recently.
    boolean isLimitedByDisk() {
        return nowMs() < diskLimitedUntilMs;
    }

    /// Returns an error unless the caller may store a change that adds this much heap.
    Optional<ShareGroupError> checkBudgets(long growthBytes) {
        if (!host.admitsWrite(Math.max(ShareSizes.WRITE_BYTES, growthBytes), growthBytes > 0)) {
            return Optional.of(ShareGroupError.DISK_RESERVE_LOW);
        }
        return host.admitsState(growthBytes)
                ? Optional.empty()
                : Optional.of(ShareGroupError.COORDINATOR_FULL);
    }
}
