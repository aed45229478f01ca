// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.coordinator;

import dev.weir.broker.coordinator.core.DiskReserveShare;
import dev.weir.log.DiskHeadroom;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/// Holds a coordinator's [DiskReserveShare] for each disk that is nearly full.
///
/// Shards on different threads must not admit writes for the same space, so a shard runs under the
/// lock of its share. While a disk has ample space, its shards have no common share and run in
/// parallel. Thread-safe.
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
