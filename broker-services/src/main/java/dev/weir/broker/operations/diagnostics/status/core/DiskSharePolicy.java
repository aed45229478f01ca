// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import java.util.List;

/// Decides whose writes a nearly full disk rejects, so that the topics of one owner, usually a
/// user, cannot fill it for everybody.
///
/// The last 5% of a disk, or at most 10 GiB, are a *reserve*. An owner may write as long as the
/// free fraction of the reserve is at least the fraction of the disk that the owner uses. For
/// example, an owner with 60% of the disk is rejected when less than 60% of the reserve is free.
/// The largest owner is thus rejected first, and a small one can use almost all the space that
/// remains. Stateless.
public final class DiskSharePolicy {

    private static final int RESERVE_DIVISOR = 20;
    private static final long MAX_RESERVE_BYTES = 10L << 30;

    /// The space that a node keeps for metadata and never uses for records, with a margin.
    private static final long UNUSABLE_BYTES = 72L << 20;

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
                && disk.freeBytes() - UNUSABLE_BYTES < fraction * reserveBytes;
    }
}
