// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.DurationHistogram;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// The `run flushes` benchmark, which measures the disk's fsync latency: the lower bound for a
/// durable write when all replicas share one disk.
@Command(
        name = "flushes",
        mixinStandardHelpOptions = true,
        description = {
            "Repeatedly writes a record to one file per replica and flushes all files concurrently"
                    + " (fdatasync). Measures the time from the first write until the last flush"
                    + " returns.",
            "This is the lower bound for acknowledging a record with durability=fsync when the"
                    + " nodes share one disk."
        })
final class FlushScenario implements Callable<Integer> {

    private static final int RECORD_BYTES = 1024;
    private static final int FILE_BYTES = 32 << 20;
    private static final int WARM_UP = 1_000;

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--replicas",
            paramLabel = "N",
            split = ",",
            defaultValue = "1,3",
            description = "The numbers of files to flush concurrently. Default: ${DEFAULT-VALUE}.")
    private List<Integer> replicas = List.of();

    @Option(
            names = "--count",
            paramLabel = "N",
            defaultValue = "10000",
            description = "The number of measured flushes per run. Default: ${DEFAULT-VALUE}.")
    private int count;

    @Override
    public Integer call() {
        if (count < 1 || replicas.stream().anyMatch(files -> files < 1)) {
            throw new ComparisonException("--count and --replicas must be at least 1");
        }
        try (var session = new BenchmarkSession(common)) {
            var runs = new ArrayList<Map<String, Object>>();
            for (var run = 1; run <= common.runs; run++) {
                for (var files : replicas) {
                    runs.add(measure(session, run, files));
                }
            }
            var map = new LinkedHashMap<String, Object>();
            map.put("scenario", "flushes");
            map.put("machine", MachineInfo.describe(session.directory()));
            map.put("runs", runs);
            session.printJson(map);
        }
        return 0;
    }

    private Map<String, Object> measure(BenchmarkSession session, int run, int files) {
        var latencies = new DurationHistogram();
        var channels = new ArrayList<FileChannel>();
        try (var threads = Executors.newFixedThreadPool(files)) {
            for (var file = 0; file < files; file++) {
                channels.add(prepare(session.directory().resolve("flush-" + file)));
            }
            for (var i = 0; i < WARM_UP + count; i++) {
                var position = (long) i * RECORD_BYTES % FILE_BYTES;
                var startNs = System.nanoTime();
                flushAll(channels, position, threads);
                if (i >= WARM_UP) {
                    latencies.record(System.nanoTime() - startNs);
                }
            }
            for (var channel : channels) {
                channel.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        session.print(
                List.of(
                        String.format(
                                Locale.ROOT,
                                "run %d, %d at a time: p50 %.3f ms, p99 %.3f ms",
                                run,
                                files,
                                latencies.percentileMs(0.5),
                                latencies.percentileMs(0.99))));
        return Map.of(
                "replicas",
                files,
                "p50Ms",
                latencies.percentileMs(0.5),
                "p99Ms",
                latencies.percentileMs(0.99));
    }

    /// Creates a file filled with zeros, like a preallocated segment, so that later flushes change
    /// no file system metadata.
    private static FileChannel prepare(Path path) throws IOException {
        var channel =
                FileChannel.open(
                        path,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE);
        var zeros = ByteBuffer.allocateDirect(FILE_BYTES);
        while (zeros.hasRemaining()) {
            channel.write(zeros);
        }
        channel.force(true);
        return channel;
    }

    private static void flushAll(
            List<FileChannel> channels, long position, ExecutorService threads) {
        var flushes =
                channels.stream()
                        .map(
                                channel ->
                                        CompletableFuture.runAsync(
                                                () -> flush(channel, position), threads))
                        .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(flushes).join();
    }

    private static void flush(FileChannel channel, long position) {
        try {
            channel.write(ByteBuffer.allocateDirect(RECORD_BYTES), position);
            channel.force(false);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
