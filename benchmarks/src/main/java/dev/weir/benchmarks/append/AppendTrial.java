// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks.append;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.FlushTicket;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// One measurement of the append benchmark, run in its own process. It appends round-robin to
/// several logs as topics with `durability=replicated` do, flushes them four times per second, and
/// reads them with one simulated follower.
///
/// The main thread is the only writer of the measured logs.
final class AppendTrial {

    private static final int SEGMENT_BYTES = 256 << 20;
    private static final long FLUSH_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final int READ_BYTES = 256 << 10;

    private final Parameters parameters;
    private final WriteStrategyDisk disk;
    private final ThreadCpuTracker threads = new ThreadCpuTracker();
    private final ExecutorService background =
            Executors.newFixedThreadPool(2, threads.threadFactory(ThreadCpuTracker.Kind.PREPARE));
    private final ExecutorService flushes =
            Executors.newFixedThreadPool(2, threads.threadFactory(ThreadCpuTracker.Kind.FLUSH));
    private final ExecutorService followers =
            Executors.newFixedThreadPool(1, threads.threadFactory(ThreadCpuTracker.Kind.FOLLOW));
    private final ExecutorService others =
            Executors.newCachedThreadPool(threads.threadFactory(ThreadCpuTracker.Kind.OTHER));
    private final List<LogState> logs = new ArrayList<>();
    private volatile boolean stopped;

    /// The parameters of a trial.
    ///
    /// @param directory an empty directory, which the caller cleans up
    /// @param logs the number of logs
    /// @param batchBytes the maximum size of one append
    /// @param ratePerSecond the total bytes per second over all logs; 0 for unlimited
    /// @param warmBytes the bytes to append before measuring
    /// @param bytes the bytes to append while measuring
    /// @param durable whether another log on the same disk is flushed after each of its appends
    /// @param writeback whether writeback of the active segments is triggered continuously
    record Parameters(
            Path directory,
            WriteStrategy strategy,
            int logs,
            int batchBytes,
            long ratePerSecond,
            long warmBytes,
            long bytes,
            boolean durable,
            boolean writeback) {}

    /// One log and the state of its flush and its follower.
    private static final class LogState {

        private final PartitionLog log;
        private @Nullable FlushTicket ticket;
        private @Nullable Future<?> flush;
        private long flushAtNs;
        private long readOffset;

        LogState(PartitionLog log, long flushAtNs) {
            this.log = log;
            this.flushAtNs = flushAtNs;
        }
    }

    private AppendTrial(Parameters parameters) {
        this.parameters = parameters;
        this.disk = new WriteStrategyDisk(parameters.strategy(), SEGMENT_BYTES + (64L << 20));
    }

    /// Runs a trial. The arguments are the directory, write strategy, number of logs, batch size,
    /// bytes per second, warm-up bytes and measured bytes, optionally followed by `durable` and
    /// `writeback`.
    public static void main(String[] arguments) throws Exception {
        var loads = List.of(arguments).subList(7, arguments.length);
        var parameters =
                new Parameters(
                        Path.of(arguments[0]),
                        WriteStrategy.parse(arguments[1]),
                        Integer.parseInt(arguments[2]),
                        Integer.parseInt(arguments[3]),
                        Long.parseLong(arguments[4]),
                        Long.parseLong(arguments[5]),
                        Long.parseLong(arguments[6]),
                        loads.contains("durable"),
                        loads.contains("writeback"));
        System.out.println(new AppendTrial(parameters).run());
        System.out.flush();
        Runtime.getRuntime().halt(0); // The remaining data need not be flushed.
    }

    private String run() throws Exception {
        var directory = open(disk, "measured", parameters.strategy());
        for (var i = 0; i < parameters.logs(); i++) {
            logs.add(
                    new LogState(
                            log(directory, i, parameters.strategy()),
                            System.nanoTime() + FLUSH_NS * i / parameters.logs()));
        }
        followers.execute(this::follow);
        if (parameters.durable()) {
            others.execute(this::appendDurably);
        }
        if (parameters.writeback()) {
            others.execute(this::keepWritingBack);
        }
        append(parameters.warmBytes(), new int[0]);
        var before = threads.usage();
        var preparedBefore = disk.preparedBytes();
        var copiedBefore = disk.mappedWriteBytes();
        var startNs = System.nanoTime();
        var durationsNs = new int[(int) (parameters.bytes() / parameters.batchBytes()) + 1];
        var count = append(parameters.bytes(), durationsNs);
        var wallNs = System.nanoTime() - startNs;
        var used = threads.usage().since(before);
        stopped = true;
        var bytes = count * (double) parameters.batchBytes();
        Arrays.sort(durationsNs, 0, count);
        return "%s %.2f %.2f %.2f %.0f %.0f %.0f %.0f"
                .formatted(
                        used.perByte(bytes),
                        bytes / wallNs,
                        durationsNs[count / 2] / 1e3,
                        durationsNs[(int) (count * 0.99)] / 1e3,
                        durationsNs[(int) (count * 0.999)] / 1e3,
                        durationsNs[count - 1] / 1e3,
                        100 * (disk.preparedBytes() - preparedBefore) / bytes,
                        100 * (disk.mappedWriteBytes() - copiedBefore) / bytes);
    }

    private LogDirectory open(Disk targetDisk, String name, WriteStrategy strategy) {
        var path = parameters.directory().resolve(name);
        targetDisk.createDirectories(path);
        new LogDirectoryIdentity(new UUID(1, 1), 1, UUID.randomUUID()).writeTo(targetDisk, path);
        var prepared = strategy.preallocation() == WriteStrategy.Preallocation.NONE ? 0 : 1L << 30;
        var config =
                new LogDirectoryConfig(
                        prepared, 8_192, 4L << 30, 1_024, 64 << 10, strategy.stepBytes());
        return LogDirectory.open(targetDisk, path, config, background);
    }

    private static PartitionLog log(LogDirectory directory, int partition, WriteStrategy strategy) {
        return PartitionLog.open(
                directory,
                new TopicIdPartition(new UUID(1, 2), partition),
                new LogConfig(
                        SEGMENT_BYTES,
                        TimeUnit.DAYS.toMillis(7),
                        4 << 10,
                        strategy.preallocation() == WriteStrategy.Preallocation.ZEROS,
                        RetentionPolicy.FOREVER,
                        CompactionConfig.OFF),
                0);
    }

    /// Appends batches up to a total of `bytes`.
    ///
    /// @param durationsNs receives the duration of each append in nanoseconds
    /// @return the number of batches appended
    private int append(long bytes, int[] durationsNs) throws Exception {
        var batch = BenchmarkBatchFactory.withMaxBytes(parameters.batchBytes());
        var startNs = System.nanoTime();
        var count = 0;
        for (var appendedBytes = 0L;
                appendedBytes + parameters.batchBytes() <= bytes;
                appendedBytes += parameters.batchBytes()) {
            pace(startNs, appendedBytes);
            var log = logs.get(count % logs.size());
            var fromNs = System.nanoTime();
            log.log.append(batch, 0, 0);
            var toNs = System.nanoTime();
            if (count < durationsNs.length) {
                durationsNs[count] = (int) Math.min(Integer.MAX_VALUE, toNs - fromNs);
            }
            count++;
            flush(log, toNs);
        }
        return count;
    }

    private void pace(long startNs, long bytes) {
        if (parameters.ratePerSecond() > 0) {
            var dueNs = startNs + bytes * 1e9 / parameters.ratePerSecond();
            for (var remainingNs = dueNs - System.nanoTime();
                    remainingNs > 0;
                    remainingNs = dueNs - System.nanoTime()) {
                // Sleep at least 1 ms, because a partition's mailbox processes about that much
                // traffic per run.
                LockSupport.parkNanos(Math.max(1_000_000, (long) remainingNs));
            }
        }
    }

    private void flush(LogState log, long nowNs) throws Exception {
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
            var newTicket = log.log.beginFlush().orElse(null);
            log.ticket = newTicket;
            log.flush = newTicket == null ? null : flushes.submit(newTicket::run);
        }
    }

    private void follow() {
        var out = ByteBuffer.allocateDirect(1 << 20);
        while (!stopped) {
            var isIdle = true;
            for (var log : logs) {
                var end = log.log.logEndOffset();
                if (log.readOffset < end
                        && log.log.read(log.readOffset, READ_BYTES, end, true)
                                instanceof ReadResult.Batches(var slice)) {
                    out.clear().put(slice.buffer());
                    log.readOffset = slice.nextOffset();
                    slice.release();
                    isIdle = false;
                }
            }
            if (isIdle) {
                LockSupport.parkNanos(500_000);
            }
        }
    }

    private void appendDurably() {
        var strategy = WriteStrategy.parse("zeros-channel-2");
        var log = log(open(new RealDisk(), "durable", strategy), 0, strategy);
        var batch = BenchmarkBatchFactory.withMaxBytes(16 << 10);
        while (!stopped) {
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
        while (!stopped) {
            for (var descriptor : disk.descriptors()) {
                try {
                    LinuxSystemCalls.startWriteback(descriptor);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            LockSupport.parkNanos(20_000_000);
        }
    }

    /// Builds the record batches that the append benchmark writes.
    private static final class BenchmarkBatchFactory {

        private static final int RECORD_BYTES = 1024;
        private static final long TIMESTAMP_MS = 1_700_000_000_000L;

        private BenchmarkBatchFactory() {}

        /// Returns a batch of at most `maxBytes`, filled with 1 KiB records and then with smaller
        /// ones.
        static ByteBuffer withMaxBytes(int maxBytes) {
            var random = new Random(1);
            var builder = new RecordBatchBuilder(Compression.NONE, maxBytes);
            for (var valueBytes = Math.min(maxBytes, RECORD_BYTES);
                    valueBytes > 0;
                    valueBytes /= 2) {
                var value = new byte[valueBytes];
                random.nextBytes(value);
                while (builder.tryAppend(TIMESTAMP_MS, (byte[]) null, value, List.of())) {
                    // Append until no more records of this size fit.
                }
            }
            var built = builder.build();
            return ByteBuffer.allocateDirect(built.remaining()).put(built).flip();
        }
    }
}
