// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks.append;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.FlushTicket;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.Retention;
import dev.weir.log.checkpoint.DirectoryIdentity;
import dev.weir.log.compaction.Compaction;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// One measurement, in a process of its own: logs that are appended to in turn as topics of
/// durability `replicated` are, flushed four times a second, and read by one follower.
///
/// **Threading:** the main thread is the writer of all logs.
final class AppendCell {

    private static final int SEGMENT_BYTES = 256 << 20;
    private static final long FLUSH_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final int READ_BYTES = 256 << 10;

    private final Plan plan;
    private final WayDisk disk;
    private final CellThreads threads = new CellThreads();
    private final ExecutorService background =
            Executors.newFixedThreadPool(2, threads.of(CellThreads.Kind.PREPARE));
    private final ExecutorService flushes =
            Executors.newFixedThreadPool(2, threads.of(CellThreads.Kind.FLUSH));
    private final ExecutorService followers =
            Executors.newFixedThreadPool(1, threads.of(CellThreads.Kind.FOLLOW));
    private final ExecutorService others =
            Executors.newCachedThreadPool(threads.of(CellThreads.Kind.OTHER));
    private final List<Appended> logs = new ArrayList<>();
    private volatile boolean ended;

    /// @param directory empty; emptied again by the caller
    /// @param logs how many are appended to in turn
    /// @param batchBytes of one append, at most
    /// @param ratePerSecond bytes into all logs; 0 for as fast as it goes
    /// @param warmBytes appended before it counts
    /// @param bytes that count
    /// @param durable whether another log of the disk is flushed after each of its appends
    /// @param writeback whether the kernel writes the heads back all the time
    record Plan(
            Path directory,
            Way way,
            int logs,
            int batchBytes,
            long ratePerSecond,
            long warmBytes,
            long bytes,
            boolean durable,
            boolean writeback) {}

    /// One of the logs, and its flush.
    private static final class Appended {

        private final PartitionLog log;
        private @Nullable FlushTicket ticket;
        private @Nullable Future<?> flush;
        private long flushAtNs;
        private long readOffset;

        Appended(PartitionLog log, long flushAtNs) {
            this.log = log;
            this.flushAtNs = flushAtNs;
        }
    }

    private AppendCell(Plan plan) {
        this.plan = plan;
        this.disk = new WayDisk(plan.way(), SEGMENT_BYTES + (64L << 20));
    }

    /// Directory, way, logs, batch bytes, bytes a second, bytes to warm up, bytes, and of `durable`
    /// and `writeback` what is wanted.
    public static void main(String[] arguments) throws Exception {
        var loads = List.of(arguments).subList(7, arguments.length);
        var plan =
                new Plan(
                        Path.of(arguments[0]),
                        Way.parse(arguments[1]),
                        Integer.parseInt(arguments[2]),
                        Integer.parseInt(arguments[3]),
                        Long.parseLong(arguments[4]),
                        Long.parseLong(arguments[5]),
                        Long.parseLong(arguments[6]),
                        loads.contains("durable"),
                        loads.contains("writeback"));
        System.out.println(new AppendCell(plan).run());
        System.out.flush();
        Runtime.getRuntime().halt(0); // Nobody needs the rest flushed.
    }

    private String run() throws Exception {
        var directory = open(disk, "measured", plan.way());
        for (var i = 0; i < plan.logs(); i++) {
            logs.add(
                    new Appended(
                            log(directory, i, plan.way()),
                            System.nanoTime() + FLUSH_NS * i / plan.logs()));
        }
        followers.execute(this::follow);
        if (plan.durable()) {
            others.execute(this::appendDurably);
        }
        if (plan.writeback()) {
            others.execute(this::keepWritingBack);
        }
        append(plan.warmBytes(), new int[0]);
        var before = threads.cpu();
        var preparedBefore = disk.preparedBytes();
        var copiedBefore = disk.throughMappingBytes();
        var startNs = System.nanoTime();
        var took = new int[(int) (plan.bytes() / plan.batchBytes()) + 1];
        var count = append(plan.bytes(), took);
        var wallNs = System.nanoTime() - startNs;
        var used = threads.cpu().since(before);
        ended = true;
        var bytes = count * (double) plan.batchBytes();
        Arrays.sort(took, 0, count);
        return "%s %.2f %.2f %.2f %.0f %.0f %.0f %.0f"
                .formatted(
                        used.perByte(bytes),
                        bytes / wallNs,
                        took[count / 2] / 1e3,
                        took[(int) (count * 0.99)] / 1e3,
                        took[(int) (count * 0.999)] / 1e3,
                        took[count - 1] / 1e3,
                        100 * (disk.preparedBytes() - preparedBefore) / bytes,
                        100 * (disk.throughMappingBytes() - copiedBefore) / bytes);
    }

    private LogDirectory open(Disk on, String name, Way way) {
        var path = plan.directory().resolve(name);
        on.createDirectories(path);
        new DirectoryIdentity(new UUID(1, 1), 1, UUID.randomUUID()).writeTo(on, path);
        var prepared = way.space() == Way.Space.NONE ? 0 : 1L << 30;
        var config =
                new LogDirectoryConfig(prepared, 8_192, 4L << 30, 1_024, 64 << 10, way.stepBytes());
        return LogDirectory.open(on, path, config, background);
    }

    private static PartitionLog log(LogDirectory directory, int partition, Way way) {
        return PartitionLog.open(
                directory,
                new TopicIdPartition(new UUID(1, 2), partition),
                new LogConfig(
                        SEGMENT_BYTES,
                        TimeUnit.DAYS.toMillis(7),
                        4 << 10,
                        way.space() == Way.Space.ZEROS,
                        Retention.FOREVER,
                        Compaction.OFF),
                0);
    }

    /// @param took receives the time of each append in nanoseconds
    /// @return how many were appended
    private int append(long bytes, int[] took) throws Exception {
        var batch = Batches.ofAtMost(plan.batchBytes());
        var startNs = System.nanoTime();
        var count = 0;
        for (var done = 0L; done + plan.batchBytes() <= bytes; done += plan.batchBytes()) {
            pace(startNs, done);
            var log = logs.get(count % logs.size());
            var fromNs = System.nanoTime();
            log.log.append(batch, 0, 0);
            var toNs = System.nanoTime();
            if (count < took.length) {
                took[count] = (int) Math.min(Integer.MAX_VALUE, toNs - fromNs);
            }
            count++;
            flush(log, toNs);
        }
        return count;
    }

    private void pace(long startNs, long bytes) {
        if (plan.ratePerSecond() > 0) {
            var dueNs = startNs + bytes * 1e9 / plan.ratePerSecond();
            for (var left = dueNs - System.nanoTime(); left > 0; left = dueNs - System.nanoTime()) {
                // A turn has what came in a millisecond or so.
                LockSupport.parkNanos(Math.max(1_000_000, (long) left));
            }
        }
    }

    private void flush(Appended log, long nowNs) throws Exception {
        var running = log.flush;
        var ticket = log.ticket;
        if (running != null && ticket != null) {
            if (!running.isDone()) {
                return;
            }
            running.get();
            log.log.complete(ticket);
            log.flush = null;
        }
        if (nowNs >= log.flushAtNs) {
            log.flushAtNs = nowNs + FLUSH_NS;
            var begun = log.log.beginFlush().orElse(null);
            log.ticket = begun;
            log.flush = begun == null ? null : flushes.submit(begun::run);
        }
    }

    private void follow() {
        var out = ByteBuffer.allocateDirect(1 << 20);
        while (!ended) {
            var nothing = true;
            for (var log : logs) {
                var end = log.log.logEndOffset();
                if (log.readOffset < end
                        && log.log.read(log.readOffset, READ_BYTES, end, true)
                                instanceof ReadResult.Batches(var slice)) {
                    out.clear().put(slice.buffer());
                    log.readOffset = slice.nextOffset();
                    slice.release();
                    nothing = false;
                }
            }
            if (nothing) {
                LockSupport.parkNanos(500_000);
            }
        }
    }

    private void appendDurably() {
        var way = Way.parse("zeros-channel-2");
        var log = log(open(new RealDisk(), "durable", way), 0, way);
        var batch = Batches.ofAtMost(16 << 10);
        while (!ended) {
            log.append(batch, 0, 0);
            log.beginFlush()
                    .ifPresent(
                            ticket -> {
                                ticket.run();
                                log.complete(ticket);
                            });
            LockSupport.parkNanos(2_000_000);
        }
    }

    private void keepWritingBack() {
        while (!ended) {
            for (var descriptor : disk.descriptors()) {
                try {
                    SystemCalls.startWriteback(descriptor);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            LockSupport.parkNanos(20_000_000);
        }
    }
}
