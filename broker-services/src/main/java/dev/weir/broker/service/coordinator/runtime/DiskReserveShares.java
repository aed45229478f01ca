// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.log.DiskHeadroom;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/// Holds one [DiskReserveShare] for each nearly full disk on which a coordinator stores its state.
/// A `DiskReserveShare` divides the disk's remaining space among clients.
///
/// The coordinator processes the partitions of its internal topic on several threads. Two
/// partitions on the same disk must not both allocate the same free space. While a disk is nearly
/// full, a thread therefore locks the disk's `DiskReserveShare` to process a partition. Partitions
/// on a disk with enough space need no lock and are processed in parallel. Thread-safe.
final class DiskReserveShares {
    private final Map<UUID, DiskReserveShare> byDirectory = new ConcurrentHashMap<>();

    /// Returns the updated share of a disk, or empty if the disk has ample space.
    ///
    /// @param environment provides the time, which is read under the lock of the share
    Optional<DiskReserveShare> find(DiskHeadroom headroom, CoordinatorEnvironment environment) {
        boolean isLimited = headroom.followerBytes() < DiskHeadroom.AMPLE_BYTES;
        var share =
                isLimited
                        ? byDirectory.computeIfAbsent(
                                headroom.directoryId(), _ -> new DiskReserveShare())
                        : byDirectory.remove(headroom.directoryId());
        if (share != null) {
            synchronized (share) {
                share.update(
                        headroom.followerBytes(),
                        headroom.leaderBytes(),
                        environment.now().nowMs());
            }
        }
        return isLimited ? Optional.ofNullable(share) : Optional.empty();
    }
}
