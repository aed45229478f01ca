// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.metadata.name.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.util.Set;

/// Tracks which partitions one heartbeat member last reported as owned.
///
/// KIP-848 clients send their owned partitions only when these change, and after a failed request.
/// A client that receives an assignment equal to its last report may therefore never acknowledge
/// it. This class recognizes such assignments. Its state is not persisted, and a partition is never
/// released because of it: that always takes a report from the member.
///
/// Not thread-safe.
final class OwnershipReports {
    private static final long NONE = -1;

    private @Nullable Set<TopicPartition> owned;
    private long reportEpoch = NONE;
    private long requestedEpoch = NONE;
    private long postponedUntilMs = Presence.NEVER;

    /// Records the owned partitions of a heartbeat with the given member epoch.
    void reported(long epoch, Set<TopicPartition> partitions) {
        owned = partitions;
        reportEpoch = epoch;
        postponedUntilMs = Presence.NEVER;
    }

    /// Returns whether a new assignment must wait until the member acknowledges its current one.
    ///
    /// This applies to an assignment that returns to the last report. The member may be starting on
    /// the partitions in between, or may skip both assignments and report nothing.
    ///
    /// @param limitMs monotonic time at which a wait that starts now ends
    boolean postpones(MemberState current, MemberState next, long nowMs, long limitMs) {
        boolean isAmbiguous =
                reportEpoch < current.epoch()
                        && next.isLettingGo()
                        && next.assigned().equals(owned);
        postponedUntilMs = isAmbiguous ? Math.min(postponedUntilMs, limitMs) : Presence.NEVER;
        return isAmbiguous && nowMs < postponedUntilMs;
    }

    /// Returns whether the member must be asked for a report because it may have no change to send
    /// for its pending revocation. Returns true at most once per member epoch.
    boolean requestsReport(MemberState member) {
        boolean isNeeded =
                member.isLettingGo()
                        && requestedEpoch != member.epoch()
                        && (owned == null || owned.equals(member.assigned()));
        if (isNeeded) {
            requestedEpoch = member.epoch();
        }
        return isNeeded;
    }
}
