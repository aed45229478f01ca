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
/// The coordinator's shards, one for each partition, run on several threads, and must not promise
/// the same free space twice. A shard therefore runs under the lock of its disk's
/// `DiskReserveShare`. While a disk has ample space, its shards share no lock and run in parallel.
/// Thread-safe.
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
