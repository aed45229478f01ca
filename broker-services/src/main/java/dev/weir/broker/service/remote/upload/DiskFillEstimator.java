// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.common.limits.DiskReserve;
import dev.weir.common.text.DisplayText;
import dev.weir.diskspace.DiskSpace;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Estimates when the first data disk will be full, from the decline of its free space over the
/// last few minutes. Not thread-safe; never blocks.
final class DiskFillEstimator {

    private static final int MAX_SAMPLES = 300;

    private record Sample(long timeMs, List<DiskSpace> disks) {}

    private final Supplier<List<DiskSpace>> fileSystems;
    private final Executor executor;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private @Nullable CompletableFuture<Sample> measuring;

    /// @param executor runs one measurement at a time, which never returns on a hung disk
    DiskFillEstimator(Supplier<List<DiskSpace>> fileSystems, Executor executor) {
        this.fileSystems = fileSystems;
        this.executor = executor;
    }

    void reset() {
        samples.clear();
        if (measuring != null && measuring.isDone()) {
            measuring = null;
        }
    }

    /// Starts a measurement, and describes the trend of the earlier ones. Call it about once a
    /// second.
    String update(long nowMs) {
        if (measuring == null || measuring.isDone()) {
            if (measuring != null && !measuring.isCompletedExceptionally()) {
                samples.add(measuring.join());
            }
            if (samples.size() > MAX_SAMPLES) {
                samples.removeFirst();
            }
            measuring =
                    CompletableFuture.supplyAsync(
                            () -> new Sample(nowMs, fileSystems.get()), executor);
        }
        if (samples.size() < 2
                || samples.getLast().disks().stream().anyMatch(disk -> disk.totalBytes() == 0)) {
            return "the time until the disk is full is not known yet";
        }
        var first = samples.getFirst();
        var last = samples.getLast();
        double remainingMs = Double.POSITIVE_INFINITY;
        long minFreeBytes = Long.MAX_VALUE;
        for (int i = 0; i < last.disks().size(); i++) {
            long freeBytes = usableBytes(last.disks().get(i));
            long usedBytes = usableBytes(first.disks().get(i)) - freeBytes;
            minFreeBytes = Math.min(minFreeBytes, freeBytes);
            if (usedBytes > 0) {
                remainingMs =
                        Math.min(
                                remainingMs,
                                (double) freeBytes
                                        / (double) usedBytes
                                        * (double) (last.timeMs() - first.timeMs()));
            }
        }
        if (minFreeBytes <= 0) {
            return "the disk is full";
        }
        return Double.isInfinite(remainingMs)
                ? "the disk has " + DisplayText.bytes(minFreeBytes) + " free and is not filling up"
                : "at the current rate, the disk is full within "
                        + DisplayText.roundedDuration((long) remainingMs);
    }

    private static long usableBytes(DiskSpace disk) {
        return disk.freeBytes() - DiskReserve.UNUSABLE_BYTES;
    }
}
