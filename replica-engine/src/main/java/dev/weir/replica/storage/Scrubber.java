// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogException;
import dev.weir.log.recovery.LogScrub;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.turns.NamedThreads;
import dev.weir.turns.OnDemandTask;
import dev.weir.turns.PeriodicTask;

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
public final class Scrubber implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

    /// From the find to the mending, and between two rounds of it.
    private static final long MENDING_MS = 100;

    /// Between two tries where no other replica had what is damaged.
    private static final long RETRY_MS = 5_000;

    private static final long MENDING_BYTES_PER_S = 128L << 20;

    /// Between two looks for segments whose time has come.
    private static final long LOOKING_MS = 60_000;

    private static final long END_S = 10;

    private final Supplier<List<LocalPartition>> partitions;
    private final Consumer<LogException> onLogFailure;
    private final LongSupplier nowMs;
    private final Rate rate;
    private final ScheduledExecutorService mendingThread =
            Executors.newSingleThreadScheduledExecutor(new NamedThreads("mending"));
    private final ScheduledExecutorService lookingThread =
            Executors.newSingleThreadScheduledExecutor(new NamedThreads("scrub"));
    private final OnDemandTask mending;
    private final ConcurrentHashMap<Place, Seen> seen = new ConcurrentHashMap<>();
    private final HashMap<TopicIdPartition, Long> notBeforeMs = new HashMap<>();
    private final ConcurrentHashMap<Place, Integer> unmended = new ConcurrentHashMap<>();
    private final LongAdder lookedAtBytes = new LongAdder();
    private final LongAdder damagedParts = new LongAdder();
    private final LongAdder mendedParts = new LongAdder();
    private volatile boolean isClosed;

    /// How much is looked at.
    ///
    /// @param bytesPerSecond at most; 0: nothing
    /// @param intervalMs before a segment is looked at again
    public record Rate(long bytesPerSecond, long intervalMs) {

        /// 4 MiB a second, each segment once a week.
        public static final Rate DEFAULT = new Rate(4L << 20, TimeUnit.DAYS.toMillis(7));
    }

    private record Place(TopicIdPartition partition, long baseOffset) {}

    /// @param sinceMs when it was first known, or last looked at
    private record Seen(long sinceMs, boolean isLookedAt) {}

    /// @param partitions those that are open
    /// @param onLogFailure told what a look ended with
    /// @param nowMs monotonic
    Scrubber(
            Supplier<List<LocalPartition>> partitions,
            Consumer<LogException> onLogFailure,
            LongSupplier nowMs,
            Rate rate) {
        this.partitions = partitions;
        this.onLogFailure = onLogFailure;
        this.nowMs = nowMs;
        this.rate = rate;
        this.mending =
                new OnDemandTask(
                        mendingThread,
                        MENDING_MS,
                        "mending of damaged segments",
                        () -> damagedPartitions() > 0,
                        this::mend);
    }

    void start() {
        if (rate.bytesPerSecond() > 0) {
            var _ =
                    PeriodicTask.start(
                            lookingThread,
                            Math.min(LOOKING_MS, rate.intervalMs()),
                            "looks at what lies still",
                            this::lookAtAll);
        }
    }

    /// Somebody met damage.
    void wake() {
        mending.wake();
    }

    /// Bytes that were compared with what had been written.
    public long lookedAtBytes() {
        return lookedAtBytes.sum();
    }

    /// Places found damaged.
    public long damagedParts() {
        return damagedParts.sum();
    }

    /// Places that are as they were again.
    public long mendedParts() {
        return mendedParts.sum();
    }

    /// Partitions whose copy here is known to be damaged now.
    public long damagedPartitions() {
        return partitions.get().stream().filter(one -> one.log().scrub().isDamaged()).count();
    }

    /// How long ago the segment was looked at that waits longest, in milliseconds; 0 if there is
    /// none.
    public long oldestLookMs() {
        long now = nowMs.getAsLong();
        return seen.values().stream().mapToLong(one -> now - one.sinceMs).max().orElse(0);
    }

    private void mend() {
        notBeforeMs.values().removeIf(atMs -> atMs <= nowMs.getAsLong());
        for (var partition : partitions.get()) {
            var base = partition.log().scrub().firstDamaged();
            if (base.isPresent() && !notBeforeMs.containsKey(partition.id())) {
                look(partition, base.getAsLong(), new Pace(MENDING_BYTES_PER_S));
                if (partition.log().scrub().firstDamaged().equals(base)) {
                    notBeforeMs.put(partition.id(), nowMs.getAsLong() + RETRY_MS);
                }
            }
        }
    }

    private void lookAtAll() {
        record Due(LocalPartition partition, Place place, Seen seen) {}
        long now = nowMs.getAsLong();
        var due = new ArrayList<Due>();
        var present = new HashMap<Place, Seen>();
        for (var partition : partitions.get()) {
            for (var baseOffset : partition.log().scrub().still()) {
                var place = new Place(partition.id(), baseOffset);
                var last = seen.computeIfAbsent(place, _ -> new Seen(now, false));
                present.put(place, last);
                if (!last.isLookedAt || now - last.sinceMs >= rate.intervalMs()) {
                    due.add(new Due(partition, place, last));
                }
            }
        }
        seen.keySet().retainAll(present.keySet());
        unmended.keySet().retainAll(present.keySet());
        due.sort(
                Comparator.comparing((Due one) -> one.seen.isLookedAt)
                        .thenComparingLong(one -> one.seen.sinceMs));
        var pace = new Pace(rate.bytesPerSecond());
        for (var one : due) {
            if (!isClosed) {
                look(one.partition, one.place.baseOffset, pace);
                seen.replace(one.place, new Seen(nowMs.getAsLong(), true));
            }
        }
    }

    private void look(LocalPartition partition, long baseOffset, IntConsumer pace) {
        try {
            told(partition, baseOffset, partition.scrub(baseOffset, pace));
        } catch (CancellationException _) {
            // The directory is closing.
        } catch (LogException.LogClosedException | LogException.MissingFileException e) {
            LOG.debug("a segment went away while it was looked at", e);
        } catch (LogException e) {
            onLogFailure.accept(e);
        }
    }

    private void told(LocalPartition partition, long baseOffset, LogScrub.Found found) {
        lookedAtBytes.add(found.lookedAtBytes());
        damagedParts.add(found.damagedParts());
        mendedParts.add(found.mendedParts());
        int left = found.damagedParts() - found.mendedParts();
        var place = new Place(partition.id(), baseOffset);
        if (left == 0) {
            unmended.remove(place);
        }
        if (found.mendedParts() > 0) {
            LOG.atWarn()
                    .addKeyValue("partition", partition.id())
                    .log(
                            "The segment from offset {} on was damaged in {} places, and is mended"
                                    + " with other replicas' records: the disk may be failing",
                            baseOffset,
                            found.mendedParts());
        }
        if (left > 0) {
            wake();
        }
        // Once, and not with each try.
        if (left > 0 && !Integer.valueOf(left).equals(unmended.put(place, left))) {
            LOG.atError()
                    .addKeyValue("partition", partition.id())
                    .log(
                            "The segment from offset {} on is damaged in {} places that no other"
                                    + " replica in sync could mend now; it is tried again",
                            baseOffset,
                            left);
        }
    }

    /// Ends what is under way.
    @Override
    public void close() {
        isClosed = true;
        mending.stop();
        for (var thread : List.of(mendingThread, lookingThread)) {
            thread.shutdown();
            try {
                if (!thread.awaitTermination(END_S, TimeUnit.SECONDS)) {
                    LOG.warn("a look at what lies still did not end in {} s", END_S);
                }
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Holds a look back, in pauses that are worth a thread's sleep.
    private final class Pace implements IntConsumer {

        private static final long PAUSE_NS_MIN = 20_000_000;
        private static final long PAUSE_NS_MAX = 500_000_000;

        private final long bytesPerSecond;
        private long owedNs;

        Pace(long bytesPerSecond) {
            this.bytesPerSecond = bytesPerSecond;
        }

        @Override
        public void accept(int bytes) {
            owedNs += (long) (bytes * 1e9 / bytesPerSecond);
            while (owedNs >= PAUSE_NS_MIN && !isClosed) {
                long pauseNs = Math.min(owedNs, PAUSE_NS_MAX);
                LockSupport.parkNanos(pauseNs);
                owedNs -= pauseNs;
            }
            if (isClosed) {
                throw new CancellationException("the directory is closing");
            }
        }
    }
}
