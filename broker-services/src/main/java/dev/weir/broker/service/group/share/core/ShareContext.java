// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/// The state that all parts of one share group use: its settings, its timers and its coordinator.
///
/// Not thread-safe.
final class ShareContext {

    final String group;
    final ShareGroupHost host;
    final ShareTimers timers = new ShareTimers();

    /// The partitions that the next [ShareGroup#drain] has to visit.
    final SortedSet<TopicIdPartition> dirtyPartitions = new TreeSet<>();

    ShareGroupConfig config = new ShareGroupConfig(Map.of());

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

    void writeTombstone(ShareRecord.Key key) {
        host.write(new ShareRecord.Removed(key));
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
