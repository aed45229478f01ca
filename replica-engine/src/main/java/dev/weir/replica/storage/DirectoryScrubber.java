// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.log.repair.LogScrubber;
import dev.weir.mailbox.IdleAwarePeriodicTask;
import dev.weir.mailbox.PeriodicTask;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.time.Clock;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/// Detects and repairs corruption in the stored segments of one data directory. It slowly and
/// continuously rereads the segments that are no longer being written, least recently verified
/// first.
///
/// Corruption is repaired immediately from other replicas, including corruption that a fetch found
/// first. One thread scans and another repairs, one segment at a time. Scan times are not
/// persisted, so all segments are scanned again after a restart.
///
/// Thread-safe.
public final class DirectoryScrubber implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryScrubber.class);

    /// The delay from detection to repair, and between repair rounds.
    private static final long REPAIR_INTERVAL_MS = 100;

    private static final long REPAIR_BYTES_PER_SECOND = 128L << 20;

    /// The interval of the check for segments that are due for a scan.
    private static final long SCAN_CHECK_MS = 60_000;

    /// The number of checks in each [Rate#intervalMs] that include the idle partitions.
    private static final int FULL_CHECKS_PER_INTERVAL = 200;

    private static final long MAX_FULL_CHECK_MS = TimeUnit.HOURS.toMillis(1);

    private static final long CLOSE_TIMEOUT_SECONDS = 10;

    private final PartitionTable partitions;
    private final Consumer<LogException> onLogFailure;
    private final Clock clock;
    private final Rate rate;
    private final ScheduledExecutorService repairThread;
    private final ScheduledExecutorService scanThread;
    private final IdleAwarePeriodicTask repairTask;
    private final ConcurrentHashMap<SegmentKey, ScanState> scanStates = new ConcurrentHashMap<>();
    private final RepairSchedule repairSchedule = new RepairSchedule();
    private final ConcurrentHashMap<SegmentKey, Integer> unrepaired = new ConcurrentHashMap<>();
    private final LongAdder scannedBytes = new LongAdder();
    private final LongAdder corruptRanges = new LongAdder();
    private final LongAdder repairedRanges = new LongAdder();
    private volatile boolean isClosed;

    // Used only by the scan thread.
    private long nextFullCheckMs = Long.MIN_VALUE;
    private long checkpointsAtLastCheck;

    /// The rate limits of the scrubber.
    ///
    /// @param bytesPerSecond the maximum read rate; 0 disables scanning
    /// @param intervalMs the minimum time before a segment is scanned again
    public record Rate(long bytesPerSecond, long intervalMs) {

        /// The default: 4 MiB per second, and each segment once a week.
        public static final Rate DEFAULT = new Rate(4L << 20, TimeUnit.DAYS.toMillis(7));
    }

    private record SegmentKey(TopicIdPartition partition, long baseOffset) {}

    /// @param sinceMs when the segment was last scanned, or first seen if it has not been scanned
    private record ScanState(long sinceMs, boolean isScanned) {}

    /// @param onLogFailure called when a scan fails
    DirectoryScrubber(
            PartitionTable partitions,
            Consumer<LogException> onLogFailure,
            Clock clock,
            Rate rate,
            StorageExecutors threads) {
        this.repairThread = threads.scrubRepair();
        this.scanThread = threads.scrub();
        this.partitions = partitions;
        this.onLogFailure = onLogFailure;
        this.clock = clock;
        this.rate = rate;
        this.repairTask =
                new IdleAwarePeriodicTask(
                        repairThread,
                        REPAIR_INTERVAL_MS,
                        "repair of corrupt segments",
                        () -> corruptPartitions() > 0,
                        this::repair);
    }

    void start() {
        if (rate.bytesPerSecond() > 0) {
            var _ =
                    PeriodicTask.start(
                            scanThread,
                            Math.min(SCAN_CHECK_MS, rate.intervalMs()),
                            "segment scrubbing",
                            this::scanAll);
        }
    }

    /// Schedules a repair round, after corruption was found.
    void wake() {
        repairTask.wake();
    }

    /// Scans the segments that a partition has now, at the rate of a repair, even if scanning is
    /// disabled. Each segment is a task of its own, so other repairs wait for at most one segment.
    ///
    /// @param isNeeded checked before each segment; ends the scan by returning false
    /// @return completes on the repair thread, with whether the log is intact or was repaired.
    ///   Fails or never completes if the directory closes.
    CompletableFuture<Boolean> scanNow(LocalPartition partition, BooleanSupplier isNeeded) {
        var throttle = new Throttle(REPAIR_BYTES_PER_SECOND);
        var result = CompletableFuture.completedFuture(true);
        for (long baseOffset : partition.log().scrub().settledSegments()) {
            result =
                    result.thenApplyAsync(
                            isScanned ->
                                    isScanned
                                            && isNeeded.getAsBoolean()
                                            && scan(partition, baseOffset, throttle),
                            repairThread);
        }
        return result.thenApplyAsync(isScanned -> isScanned && isIntact(partition), repairThread);
    }

    /// A scan skips the segments of a closed log, and reads a deleted file that is still open.
    private boolean isIntact(LocalPartition partition) {
        return partitions.isRegistered(partition)
                && !partition.log().scrub().isCorrupt()
                && partition.log().findLostFile().isEmpty();
    }

    /// Returns the total number of bytes verified.
    public long scannedBytes() {
        return scannedBytes.sum();
    }

    /// Returns the total number of corrupt ranges found.
    public long corruptRanges() {
        return corruptRanges.sum();
    }

    /// Returns the total number of ranges repaired.
    public long repairedRanges() {
        return repairedRanges.sum();
    }

    /// Returns the number of partitions whose local log is currently known to be corrupt.
    public long corruptPartitions() {
        return partitions.activity().matching(one -> one.log().scrub().isCorrupt()).size();
    }

    /// Returns the longest time in milliseconds that a segment has gone without a scan, or 0 if
    /// there are no segments.
    public long oldestScanAgeMs() {
        long now = clock.monotonicMs();
        return scanStates.values().stream().mapToLong(one -> now - one.sinceMs).max().orElse(0);
    }

    private void repair() {
        var corrupt = partitions.activity().matching(one -> one.log().scrub().isCorrupt());
        for (var partition : repairSchedule.due(corrupt, LocalPartition::id, clock.monotonicMs())) {
            if (!tryRepair(partition)) {
                repairSchedule.onFailure(partition.id(), clock.monotonicMs());
            }
        }
    }

    /// Repairs the first corrupt segment and the aborted index, and returns whether either
    /// succeeded.
    private boolean tryRepair(LocalPartition partition) {
        var throttle = new Throttle(REPAIR_BYTES_PER_SECOND);
        var base = partition.log().scrub().firstCorruptSegment();
        base.ifPresent(baseOffset -> scan(partition, baseOffset, throttle));
        boolean isSegmentRepaired =
                base.isPresent() && !partition.log().scrub().firstCorruptSegment().equals(base);
        return tryRebuildAbortedIndex(partition, throttle) || isSegmentRepaired;
    }

    private boolean tryRebuildAbortedIndex(LocalPartition partition, IntConsumer throttle) {
        if (!partition.log().abortedIndex().isCorrupt()) {
            return false;
        }
        int rebuilt = readLog(() -> partition.rebuildAbortedIndex(throttle)).orElse(0);
        if (rebuilt > 0) {
            LOG.atWarn()
                    .addKeyValue("partition", partition.id())
                    .log(
                            "Rebuilt missing or corrupt lists of aborted transactions (files: {})."
                                    + " The disk may be failing",
                            rebuilt);
        }
        return rebuilt > 0;
    }

    private void scanAll() {
        record DueSegment(LocalPartition partition, SegmentKey key, ScanState state) {}
        long now = clock.monotonicMs();
        var due = new ArrayList<DueSegment>();
        var present = new HashMap<SegmentKey, ScanState>();
        boolean isFull = now >= nextFullCheckMs;
        long since = checkpointsAtLastCheck;
        checkpointsAtLastCheck = partitions.activity().checkpointCount();
        for (var partition :
                isFull ? partitions.openPartitions() : partitions.activity().activeSince(since)) {
            for (var baseOffset : partition.log().scrub().settledSegments()) {
                var key = new SegmentKey(partition.id(), baseOffset);
                var last = scanStates.computeIfAbsent(key, _ -> new ScanState(now, false));
                present.put(key, last);
                if (!last.isScanned || now - last.sinceMs >= rate.intervalMs()) {
                    due.add(new DueSegment(partition, key, last));
                }
            }
        }
        if (isFull) {
            nextFullCheckMs =
                    now + Math.min(MAX_FULL_CHECK_MS, rate.intervalMs() / FULL_CHECKS_PER_INTERVAL);
            scanStates.keySet().retainAll(present.keySet());
            unrepaired.keySet().retainAll(present.keySet());
        }
        due.sort(
                Comparator.comparing((DueSegment one) -> one.state.isScanned)
                        .thenComparingLong(one -> one.state.sinceMs));
        var throttle = new Throttle(rate.bytesPerSecond());
        for (var one : due) {
            if (!isClosed) {
                scan(one.partition, one.key.baseOffset, throttle);
                scanStates.replace(one.key, new ScanState(clock.monotonicMs(), true));
            }
        }
    }

    /// Returns false if the scan failed or was cancelled.
    private boolean scan(LocalPartition partition, long baseOffset, IntConsumer throttle) {
        var scanned = readLog(() -> partition.scrub(baseOffset, throttle));
        scanned.ifPresent(result -> recordResult(partition, baseOffset, result));
        return scanned.isPresent();
    }

    /// Returns the result of work on a log's files, or empty if it failed or was cancelled.
    private <T> Optional<T> readLog(Supplier<T> work) {
        try {
            return Optional.of(work.get());
        } catch (CancellationException _) {
            // The directory is closing.
        } catch (LogException.LogClosedException | LogException.MissingFileException e) {
            LOG.debug("A segment was closed or deleted while it was being scrubbed", e);
        } catch (LogException e) {
            onLogFailure.accept(e);
        }
        return Optional.empty();
    }

    private void recordResult(
            LocalPartition partition, long baseOffset, LogScrubber.ScanResult result) {
        scannedBytes.add(result.scannedBytes());
        corruptRanges.add(result.corruptRanges());
        repairedRanges.add(result.repairedRanges());
        int remaining = result.corruptRanges() - result.repairedRanges();
        var key = new SegmentKey(partition.id(), baseOffset);
        if (remaining == 0) {
            unrepaired.remove(key);
        }
        if (result.repairedRanges() > 0) {
            LOG.atWarn()
                    .addKeyValue("partition", partition.id())
                    .log(
                            "Repaired the segment with base offset {} from other replicas (corrupt"
                                    + " ranges: {}). The disk may be failing",
                            baseOffset,
                            result.repairedRanges());
        }
        if (remaining > 0) {
            wake();
        }
        // Log once rather than on every retry.
        if (remaining > 0 && !Integer.valueOf(remaining).equals(unrepaired.put(key, remaining))) {
            LOG.atError()
                    .addKeyValue("partition", partition.id())
                    .log(
                            "Failed to repair the segment with base offset {} (corrupt ranges: {})"
                                    + " because no other replica could supply the data;"
                                    + " retrying",
                            baseOffset,
                            remaining);
        }
    }

    /// Cancels running scans and repairs, and waits up to 10 s for each thread.
    @Override
    public void close() {
        isClosed = true;
        repairTask.stop();
        for (var thread : List.of(repairThread, scanThread)) {
            thread.shutdown();
            try {
                if (!thread.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                    LOG.warn("The scrubber did not stop within {} s", CLOSE_TIMEOUT_SECONDS);
                }
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Limits the read rate of a scan. Short delays are accumulated until a sleep is worthwhile.
    private final class Throttle implements IntConsumer {

        private static final long MIN_PAUSE_NS = 20_000_000;
        private static final long MAX_PAUSE_NS = 500_000_000;

        private final long bytesPerSecond;
        private long owedNs;

        Throttle(long bytesPerSecond) {
            this.bytesPerSecond = bytesPerSecond;
        }

        @Override
        public void accept(int bytes) {
            owedNs += (long) (bytes * 1e9 / bytesPerSecond);
            while (owedNs >= MIN_PAUSE_NS && !isClosed) {
                long pauseNs = Math.min(owedNs, MAX_PAUSE_NS);
                LockSupport.parkNanos(pauseNs);
                owedNs -= pauseNs;
            }
            if (isClosed) {
                throw new CancellationException("the directory is closing");
            }
        }
    }
}
