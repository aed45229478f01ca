// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.common.limits.DiskReserve;

import java.util.List;

/// Decides whose writes to reject when a disk is nearly full, so that one user cannot fill the disk
/// for everybody. Disk usage is counted per topic *owner*, usually the user who created the topic.
///
/// The more of the disk an owner uses, the more space must be free for that owner to write. The
/// required free space is the owner's fraction of the disk multiplied by the *reserve*, which is 5%
/// of the disk but at most 10 GiB. For example, with a 10 GiB reserve, an owner that uses 60% of
/// the disk cannot write once less than about 6 GiB is free. The largest owner is thus stopped
/// first, while small owners can use almost all the remaining space. Stateless.
public final class DiskSharePolicy {

    private static final int RESERVE_DIVISOR = 20;
    private static final long MAX_RESERVE_BYTES = 10L << 30;

    /// An owner with less than a hundredth of a disk is not the reason why it is full.
    private static final int MIN_HOLDING_DIVISOR = 100;

    /// No disk is assumed to fill faster than 2 GB per second.
    private static final long MAX_BYTES_PER_MS = 2_000_000;

    private static final long MIN_CHECK_INTERVAL_MS = 1_000;
    private static final long MAX_CHECK_INTERVAL_MS = 30_000;

    private DiskSharePolicy() {}

    /// Returns how long the next check may wait, in milliseconds, before a disk could reach its
    /// reserve.
    public static long nextCheckMs(List<NodeReport.Directory> disks) {
        long freeBytes = disks.stream().mapToLong(NodeReport.Directory::freeBytes).min().orElse(0);
        return Math.clamp(
                (freeBytes - MAX_RESERVE_BYTES) / MAX_BYTES_PER_MS,
                MIN_CHECK_INTERVAL_MS,
                MAX_CHECK_INTERVAL_MS);
    }

    /// Returns whether any owner can be above its share. That is false if the space is unknown.
    public static boolean isNearlyFull(NodeReport.Directory disk) {
        return disk.totalBytes() > 0 && isAboveShare(disk.totalBytes(), disk);
    }

    /// Returns whether an owner with `heldBytes` on a disk of known size may write no more.
    public static boolean isAboveShare(long heldBytes, NodeReport.Directory disk) {
        long reserveBytes = Math.min(MAX_RESERVE_BYTES, disk.totalBytes() / RESERVE_DIVISOR);
        double fraction = (double) heldBytes / disk.totalBytes();
        return heldBytes >= disk.totalBytes() / MIN_HOLDING_DIVISOR
                && disk.freeBytes() - DiskReserve.UNUSABLE_BYTES < fraction * reserveBytes;
    }
}
