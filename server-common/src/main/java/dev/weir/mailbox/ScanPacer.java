// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

/// Limits the CPU time of a periodic task that scans a node's recently used partitions.
///
/// After a failover or a restart, a scan can cover tens of thousands of partitions. Repeating it at
/// the usual interval would take CPU time away from their recovery. A long scan is therefore
/// followed by a pause in proportion to its duration.
///
/// Not thread-safe. Times are monotonic milliseconds.
public final class ScanPacer {
    /// Well below the ten seconds for which a partition stays active, so that a scan sees it.
    static final long MAX_PAUSE_MS = 3_000;

    private static final int PAUSE_FACTOR = 30;

    /// Bounds the pause after a small scan that was slow only because it waited, as for the disk.
    private static final int PARTITIONS_PER_PAUSE_MS = 3;

    private long nextScanMs = Long.MIN_VALUE;

    /// Returns whether the pause after the last scan has ended.
    public boolean isDue(long nowMs) {
        return nowMs >= nextScanMs;
    }

    /// Records a scan of this many partitions that has just ended.
    public void onScanned(int partitions, long startMs, long nowMs) {
        long pauseMs =
                Math.min(PAUSE_FACTOR * (nowMs - startMs), partitions / PARTITIONS_PER_PAUSE_MS);
        nextScanMs = nowMs + Math.min(pauseMs, MAX_PAUSE_MS);
    }
}
