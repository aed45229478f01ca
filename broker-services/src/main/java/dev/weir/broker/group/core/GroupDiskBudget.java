// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.coordinator.core.LowDiskGrowth;
import dev.weir.common.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;

/// Limits what each user or address writes to one partition of `__consumer_offsets` while the
/// disk's reserve is low (ADR 0047). At other times it has no effect.
///
/// New state and tombstones survive compaction, so [LowDiskGrowth] limits their total. Other
/// records take space only until the next compaction, so a token bucket limits their rate. In all
/// 24 partitions, one owner can write about 6 MiB in two minutes, the time until a compaction.
///
/// Not thread-safe: driven by its [GroupCoordinatorShard].
final class GroupDiskBudget {

    private static final int BURST_BYTES = 128 << 10;
    private static final int BYTES_PER_MS = 1;
    private static final int PROBE_INTERVAL_MS = 1_000;

    private final LowDiskGrowth growth = new LowDiskGrowth();

    /// The monotonic time at which the bucket of each user or address is full again.
    private final Map<ResourceOwner, Long> refilledAtMs = new HashMap<>();

    /// The owner of the last request that enlarged each group while the reserve was low.
    private final Map<Group, ResourceOwner> lastWriters = new HashMap<>();

    private long nextProbeMs = Long.MIN_VALUE;

    void setReserveLow(boolean isLow) {
        growth.setReserveLow(isLow);
        if (!isLow) {
            refilledAtMs.clear();
            lastWriters.clear();
        }
    }

    /// Returns whether the owner of an event has room for what the event may write.
    boolean admits(Group group, GroupCoordinatorShard.Input input, ClusterImage image, long nowMs) {
        if (!growth.isReserveLow()) {
            return true;
        }
        var owner = input.owner().withoutClientId();
        long bytes = GroupDiskSizes.ofRequest(input.group(), input.event());
        return bytes == 0
                || (usedBytes(owner, nowMs) + bytes <= BURST_BYTES
                        && growth.admits(owner, group.storedGrowthBytes(input.event(), image)));
    }

    /// Lets some refusals write a record, because only a write finds out that there is space again.
    void onRefused(CoordinatorResult result, long nowMs) {
        if (nowMs >= nextProbeMs) {
            nextProbeMs = nowMs + PROBE_INTERVAL_MS;
            result.confirmLeadership(false);
        }
    }

    /// Runs a change of a group, and charges for what it adds to the group and to `result`.
    ///
    /// @param caller null if no request causes the change; the group's last writer then pays
    void charge(
            Group group,
            @Nullable ResourceOwner caller,
            CoordinatorResult result,
            long nowMs,
            Runnable change) {
        if (!growth.isReserveLow()) {
            change.run();
            return;
        }
        var payer = caller != null ? caller : lastWriters.getOrDefault(group, group.owner());
        var owner = payer.withoutClientId();
        long lastingBefore = group.storedBytes() + result.tombstoneBytes();
        long writtenBefore = result.writtenBytes();
        change.run();
        long grownBytes = group.storedBytes() + result.tombstoneBytes() - lastingBefore;
        long writtenBytes = result.writtenBytes() - writtenBefore;
        growth.add(owner, grownBytes);
        if (writtenBytes > 0) {
            long bytes = usedBytes(owner, nowMs) + GroupDiskSizes.BATCH_BYTES + writtenBytes;
            refilledAtMs.put(owner, nowMs + bytes / BYTES_PER_MS);
        }
        if (group.hasNoState()) {
            lastWriters.remove(group);
        } else if (grownBytes > 0) {
            lastWriters.put(group, owner);
        }
    }

    /// Forgets the owners whose bucket is full.
    void expire(long nowMs) {
        refilledAtMs.values().removeIf(timeMs -> timeMs <= nowMs);
    }

    private long usedBytes(ResourceOwner owner, long nowMs) {
        return Math.max(0, refilledAtMs.getOrDefault(owner, nowMs) - nowMs) * BYTES_PER_MS;
    }
}
