// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;

import java.util.OptionalLong;
import java.util.Set;

/// Remembers which partitions a KIP-848 consumer last reported as owned in its heartbeats, so that
/// the coordinator does not wait for an acknowledgement that the consumer will never send.
///
/// KIP-848 clients send their owned partitions only when these change, and after a failed request.
/// A client that receives an assignment equal to its last report may therefore never acknowledge
/// it. This class recognizes such assignments. Its state is not persisted, and a partition is never
/// released because of it: that always takes a report from the member.
///
/// Not thread-safe.
final class OwnershipReportTracker {
    private static final long NONE = -1;

    /// A digest of the last report, whose size the client chooses; empty if there was none.
    private OptionalLong ownedDigest = OptionalLong.empty();

    private long reportEpoch = NONE;
    private long requestedEpoch = NONE;
    private long postponedUntilMs = MemberSession.NEVER;

    /// Records the owned partitions of a heartbeat with the given member epoch.
    void recordReport(long epoch, Set<TopicIdPartition> partitions) {
        ownedDigest = digest(partitions);
        reportEpoch = epoch;
        postponedUntilMs = MemberSession.NEVER;
    }

    /// Returns whether a new assignment must wait until the member acknowledges its current one.
    ///
    /// This applies to an assignment that returns to the last report. The member may be starting on
    /// the partitions in between, or may skip both assignments and report nothing.
    ///
    /// @param deadlineMs monotonic time at which a wait that starts now ends
    boolean shouldPostpone(MemberState current, MemberState next, long nowMs, long deadlineMs) {
        boolean isAmbiguous =
                reportEpoch < current.epoch()
                        && next.hasPendingRevocation()
                        && digest(next.assigned()).equals(ownedDigest);
        postponedUntilMs =
                isAmbiguous ? Math.min(postponedUntilMs, deadlineMs) : MemberSession.NEVER;
        return isAmbiguous && nowMs < postponedUntilMs;
    }

    /// Returns whether the member must be asked for a report because it may have no change to send
    /// for its pending revocation. Returns true at most once per member epoch.
    boolean shouldRequestReport(MemberState member) {
        boolean isNeeded =
                member.hasPendingRevocation()
                        && requestedEpoch != member.epoch()
                        && (ownedDigest.isEmpty() || ownedDigest.equals(digest(member.assigned())));
        if (isNeeded) {
            requestedEpoch = member.epoch();
        }
        return isNeeded;
    }

    /// Returns a 64-bit hash that does not depend on the order of the partitions.
    private static OptionalLong digest(Set<TopicIdPartition> partitions) {
        long sum = 0;
        for (var partition : partitions) {
            var id = partition.topicId();
            sum +=
                    mix(
                            mix(mix(id.getMostSignificantBits()) + id.getLeastSignificantBits())
                                    + partition.partition());
        }
        return OptionalLong.of(sum);
    }

    /// The output function of SplitMix64.
    private static long mix(long value) {
        long bits = value + 0x9e3779b97f4a7c15L;
        bits = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
        bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
        return bits ^ (bits >>> 31);
    }
}
