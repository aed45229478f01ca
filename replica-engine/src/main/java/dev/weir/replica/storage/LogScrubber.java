// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogException;
import dev.weir.log.recovery.LogScrub;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.mailbox.OnDemandTask;
import dev.weir.mailbox.PeriodicTask;
import dev.weir.replica.shell.LocalPartition;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Reads all that lies still in one data directory again and again, slowly, the segment that was
/// read longest ago first, because a disk may change what it stored. Damage is mended at once, also
/// where a reader met it first. One thread reads, another one mends, a segment at a time.
///
/// When a segment was looked at is not kept over a restart: everything is looked at again then.
///
/// **Threading:** any thread.
public final class LogScrubber implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LogScrubber.class);

    /// From the find to the mending, and between two rounds of it.
    private static final long REPAIR_INTERVAL_MS = 100;

    /// Between two tries where no other replica had what is damaged.
    private static final long RETRY_MS = 5_000;

    private static final long REPAIR_BYTES_PER_SECOND = 128L << 20;

    /// Between two looks for segments whose time has come.
    private static final long SCAN_CHECK_MS = 60_000;

    private static final long CLOSE_TIMEOUT_SECONDS = 10;

    private final Supplier<List<LocalPartition>> partitions;
    private final Consumer<LogException> onLogFailure;
    private final LongSupplier nowMs;
    private final Rate rate;
    private final ScheduledExecutorService repairThread =
            Executors.newSingleThreadScheduledExecutor(new NamedThreadFactory("mending"));
    private final ScheduledExecutorService scanThread =
            Executors.newSingleThreadScheduledExecutor(new NamedThreadFactory("scrub"));
    private final OnDemandTask repairTask;
    private final ConcurrentHashMap<SegmentKey, ScanState> scanStates = new ConcurrentHashMap<>();
    private final HashMap<TopicIdPartition, Long> retryAtMs = new HashMap<>();
    private final ConcurrentHashMap<SegmentKey, Integer> unrepaired = new ConcurrentHashMap<>();
    private final LongAdder scannedBytes = new LongAdder();
    private final LongAdder corruptRanges = new LongAdder();
    private final LongAdder repairedRanges = new LongAdder();
    private volatile boolean isClosed;

    /// How much is looked at.
    ///
    /// @param bytesPerSecond at most; 0: nothing
    /// @param intervalMs before a segment is looked at again
    public record Rate(long bytesPerSecond, long intervalMs) {

        /// 4 MiB a second, each segment once a week.
        public static final Rate DEFAULT = new Rate(4L << 20, TimeUnit.DAYS.toMillis(7));
    }

    private record SegmentKey(TopicIdPartition partition, long baseOffset) {}

    /// @param sinceMs when it was first known, or last looked at
    private record ScanState(long sinceMs, boolean isScanned) {}

    /// @param partitions those that are open
    /// @param onLogFailure told what a look ended with
    /// @param nowMs monotonic
    LogScrubber(
            Supplier<List<LocalPartition>> partitions,
            Consumer<LogException> onLogFailure,
            LongSupplier nowMs,
            Rate rate) {
        this.partitions = partitions;
        this.onLogFailure = onLogFailure;
        this.nowMs = nowMs;
        this.rate = rate;
        this.repairTask =
                new OnDemandTask(
                        repairThread,
                        REPAIR_INTERVAL_MS,
                        "mending of damaged segments",
                        () -> corruptPartitions() > 0,
                        this::repair);
    }

    void start() {
        if (rate.bytesPerSecond() > 0) {
            var _ =
                    PeriodicTask.start(
                            scanThread,
                            Math.min(SCAN_CHECK_MS, rate.intervalMs()),
                            "looks at what lies still",
                            this::scanAll);
        }
    }

    /// Somebody met damage.
    void wake() {
        repairTask.wake();
    }

    /// Bytes that were compared with what had been written.
    public long scannedBytes() {
        return scannedBytes.sum();
    }

    /// Places found damaged.
    public long corruptRanges() {
        return corruptRanges.sum();
    }

    /// Places that are as they were again.
    public long repairedRanges() {
        return repairedRanges.sum();
    }

    /// Partitions whose copy here is known to be damaged now.
    public long corruptPartitions() {
        return partitions.get().stream().filter(one -> one.log().scrub().isCorrupt()).count();
    }

    /// How long ago the segment was looked at that waits longest, in milliseconds; 0 if there is
    /// none.
    public long oldestScanAgeMs() {
        long now = nowMs.getAsLong();
        return scanStates.values().stream().mapToLong(one -> now - one.sinceMs).max().orElse(0);
    }

    private void repair() {
        retryAtMs.values().removeIf(atMs -> atMs <= nowMs.getAsLong());
        for (var partition : partitions.get()) {
            var base = partition.log().scrub().firstCorruptSegment();
            if (base.isPresent() && !retryAtMs.containsKey(partition.id())) {
                scan(partition, base.getAsLong(), new Throttle(REPAIR_BYTES_PER_SECOND));
                if (partition.log().scrub().firstCorruptSegment().equals(base)) {
                    retryAtMs.put(partition.id(), nowMs.getAsLong() + RETRY_MS);
                }
            }
        }
    }

    private void scanAll() {
        record DueSegment(LocalPartition partition, SegmentKey key, ScanState state) {}
        long now = nowMs.getAsLong();
        var due = new ArrayList<DueSegment>();
        var present = new HashMap<SegmentKey, ScanState>();
        for (var partition : partitions.get()) {
            for (var baseOffset : partition.log().scrub().settledSegments()) {
                var key = new SegmentKey(partition.id(), baseOffset);
                var last = scanStates.computeIfAbsent(key, _ -> new ScanState(now, false));
                present.put(key, last);
                if (!last.isScanned || now - last.sinceMs >= rate.intervalMs()) {
                    due.add(new DueSegment(partition, key, last));
                }
            }
        }
        scanStates.keySet().retainAll(present.keySet());
        unrepaired.keySet().retainAll(present.keySet());
        due.sort(
                Comparator.comparing((DueSegment one) -> one.state.isScanned)
                        .thenComparingLong(one -> one.state.sinceMs));
        var throttle = new Throttle(rate.bytesPerSecond());
        for (var one : due) {
            if (!isClosed) {
                scan(one.partition, one.key.baseOffset, throttle);
                scanStates.replace(one.key, new ScanState(nowMs.getAsLong(), true));
            }
        }
    }

    private void scan(LocalPartition partition, long baseOffset, IntConsumer throttle) {
        try {
            recordResult(partition, baseOffset, partition.scrub(baseOffset, throttle));
        } catch (CancellationException _) {
            // The directory is closing.
        } catch (LogException.LogClosedException | LogException.MissingFileException e) {
            LOG.debug("a segment went away while it was looked at", e);
        } catch (LogException e) {
            onLogFailure.accept(e);
        }
    }

    private void recordResult(
            LocalPartition partition, long baseOffset, LogScrub.ScanResult result) {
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
                            "The segment from offset {} on was damaged in {} places, and is mended"
                                    + " with other replicas' records: the disk may be failing",
                            baseOffset,
                            result.repairedRanges());
        }
        if (remaining > 0) {
            wake();
        }
        // Once, and not with each try.
        if (remaining > 0 && !Integer.valueOf(remaining).equals(unrepaired.put(key, remaining))) {
            LOG.atError()
                    .addKeyValue("partition", partition.id())
                    .log(
                            "The segment from offset {} on is damaged in {} places that no other"
                                    + " replica in sync could mend now; it is tried again",
                            baseOffset,
                            remaining);
        }
    }

    /// Ends what is under way.
    @Override
    public void close() {
        isClosed = true;
        repairTask.stop();
        for (var thread : List.of(repairThread, scanThread)) {
            thread.shutdown();
            try {
                if (!thread.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                    LOG.warn(
                            "a look at what lies still did not end in {} s", CLOSE_TIMEOUT_SECONDS);
                }
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Holds a look back, in pauses that are worth a thread's sleep.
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
