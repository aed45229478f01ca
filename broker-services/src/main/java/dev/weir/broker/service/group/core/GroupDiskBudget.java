// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;

/// Keeps one client from using up a nearly full disk with writes to `__consumer_offsets`.
/// [DiskReserveShare] divides the remaining disk space among the clients. This class checks and
/// charges the writes to one partition against the amount that each client may use.
///
/// Not thread-safe: called by the partition's group coordinator, a [GroupCoordinatorShard].
final class GroupDiskBudget {

    /// The owner of the last request that enlarged each group while the disk was nearly full.
    private final Map<Group, ResourceOwner> lastWriters = new HashMap<>();

    private DiskReserveShare share = new DiskReserveShare();

    void setShare(DiskReserveShare current) {
        share = current;
    }

    /// Returns the current share of the disk, for share groups, which estimate their own writes.
    DiskReserveShare share() {
        return share;
    }

    /// Returns whether the owner of an event has room for what the event may write.
    boolean admits(Group group, GroupCoordinatorShard.Input input, ClusterImage image) {
        if (!share.isLimited()) {
            return true;
        }
        long bytes = GroupDiskSizes.ofRequest(input.group(), input.event());
        long growthBytes = bytes == 0 ? 0 : group.storedGrowthBytes(input.event(), image);
        return share.admits(input.owner(), Math.max(bytes, growthBytes), growthBytes > 0);
    }

    /// Runs a change of a group, and charges for what it adds to the group and to `result`.
    ///
    /// @param caller null if no request causes the change; the group's last writer then pays
    void charge(
            Group group,
            @Nullable ResourceOwner caller,
            CoordinatorResult result,
            Runnable change) {
        if (!share.isLimited()) {
            lastWriters.clear();
            change.run();
            return;
        }
        var payer = caller != null ? caller : lastWriters.getOrDefault(group, group.owner());
        long lastingBefore = group.storedBytes() + result.tombstoneBytes();
        long writtenBefore = result.writtenBytes();
        change.run();
        long grownBytes = group.storedBytes() + result.tombstoneBytes() - lastingBefore;
        long writtenBytes = result.writtenBytes() - writtenBefore;
        share.charge(
                payer,
                writtenBytes > 0 ? GroupDiskSizes.BATCH_BYTES + writtenBytes : 0,
                grownBytes);
        if (group.hasNoState()) {
            lastWriters.remove(group);
        } else if (grownBytes > 0) {
            lastWriters.put(group, payer);
        }
    }
}
