// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.bench;

import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.Arrays;
import java.util.List;
import java.util.Random;

/// The base class of the produce and consume benchmarks. It provides the common options, generates
/// record values, measures CPU usage and prints the results.
abstract class AbstractBenchCommand extends ClientCommand {

    /// The size of the pool of random bytes from which values are sliced, so that values cost no
    /// CPU to generate and are incompressible.
    private static final int POOL_BYTES = 1 << 22;

    private static final int VALUES = 64;
    private static final double BYTES_PER_GB = 1e9;
    private static final double BYTES_PER_MB = 1e6;

    @Option(
            names = "--topic",
            required = true,
            paramLabel = "T",
            description = "The topic to use. It must already exist.")
    private String topic = "";

    @Option(
            names = "--records",
            paramLabel = "N",
            defaultValue = "1000000",
            description = "The number of records. Default: ${DEFAULT-VALUE}.")
    private long records;

    @Option(
            names = "--record-size",
            converter = UnitConverters.Bytes.class,
            paramLabel = "BYTES",
            defaultValue = "1024",
            description = "The size of each record value. Default: ${DEFAULT-VALUE}.")
    private int recordSize;

    @Option(
            names = "--pids",
            split = ",",
            paramLabel = "PID",
            description =
                    "The process ids of nodes on this machine. Their CPU time during the run is"
                            + " included in the total.")
    private List<Long> pids = List.of();

    private double clientCpuStartSeconds;
    private double nodesCpuStartSeconds;

    /// The result of a benchmark run.
    ///
    /// @param bytes the total size of the record values
    /// @param seconds the elapsed time
    /// @param commitLatency one value per transaction; empty if there were none
    record Measurement(
            long records,
            long bytes,
            double seconds,
            LatencyHistogram latency,
            LatencyHistogram commitLatency) {

        Measurement(long records, long bytes, double seconds, LatencyHistogram latency) {
            this(records, bytes, seconds, latency, new LatencyHistogram());
        }
    }

    /// Runs the workload and returns its measurement.
    abstract Measurement measure(WeirClient client, int partitions) throws Exception;

    @Override
    protected final String topicName() {
        return topic;
    }

    @Override
    protected final void run(WeirClient client) throws Exception {
        if (records < 1 || recordSize < 1) {
            throw new CommandFailedException("--records and --record-size must be 1 or more");
        }
        var partitions = client.admin().describeTopic(topic).getTopic().getPartitionsCount();
        nodesCpuStartSeconds = cpuSeconds(pids);
        var measurement = measure(client, partitions);
        var gigabytes = measurement.bytes() / BYTES_PER_GB;
        var clientCpu = (ownCpuSeconds() - clientCpuStartSeconds) / gigabytes;
        Double totalCpu =
                pids.isEmpty()
                        ? null
                        : clientCpu + (cpuSeconds(pids) - nodesCpuStartSeconds) / gigabytes;
        report(measurement, clientCpu, totalCpu);
    }

    /// Ends the warm-up, so that CPU time is measured from now instead of from process start. May
    /// be called from any thread that [#measure] waits for.
    final void endWarmUp() {
        clientCpuStartSeconds = ownCpuSeconds();
        nodesCpuStartSeconds = cpuSeconds(pids);
    }

    private void report(Measurement measurement, double clientCpu, @Nullable Double totalCpu) {
        var recordsPerSecond = measurement.records() / measurement.seconds();
        var megabytesPerSecond = measurement.bytes() / BYTES_PER_MB / measurement.seconds();
        var latency = measurement.latency();
        err().printf(
                        "%,d records in %.2f s: %,.0f records/s, %.1f MB/s; latency ms p50 %.2f,"
                            + " p99 %.2f, p99.9 %.2f, max %.2f; CPU s/GB client %.2f, total %s%n",
                        measurement.records(),
                        measurement.seconds(),
                        recordsPerSecond,
                        megabytesPerSecond,
                        latency.percentileMs(0.50),
                        latency.percentileMs(0.99),
                        latency.percentileMs(0.999),
                        latency.maxMs(),
                        clientCpu,
                        totalCpu == null
                                ? "not measured (use --pids)"
                                : "%.2f".formatted(totalCpu));
        var json =
                JsonBuilder.object()
                        .put("records", measurement.records())
                        .put("recordsPerSecond", recordsPerSecond)
                        .put("megabytesPerSecond", megabytesPerSecond)
                        .put("latencyMs", latency.toJson())
                        .put("clientCpuSecondsPerGb", clientCpu)
                        .put("totalCpuSecondsPerGb", totalCpu);
        var commits = measurement.commitLatency();
        if (commits.count() > 0) {
            err().printf(
                            "%,d transactions; commit latency ms p50 %.2f, p99 %.2f, max %.2f%n",
                            commits.count(),
                            commits.percentileMs(0.50),
                            commits.percentileMs(0.99),
                            commits.maxMs());
            json.put("transactions", commits.count()).put("commitLatencyMs", commits.toJson());
        }
        out().println(json);
    }

    final long records() {
        return records;
    }

    final int recordSize() {
        return recordSize;
    }

    /// Returns values to send in rotation. They can be reused because the producer copies them.
    final byte[][] values() {
        var pool = new byte[Math.max(POOL_BYTES, recordSize)];
        new Random(1).nextBytes(pool);
        var values = new byte[VALUES][];
        for (var i = 0; i < VALUES; i++) {
            var from = (int) ((long) (pool.length - recordSize) * i / VALUES);
            values[i] = Arrays.copyOfRange(pool, from, from + recordSize);
        }
        return values;
    }

    /// Returns the user and system CPU seconds that the given processes have used since they
    /// started.
    ///
    /// @throws CommandFailedException if one of them is not running
    private static double cpuSeconds(List<Long> pids) {
        var totalNs = 0L;
        for (var pid : pids) {
            var used = ProcessHandle.of(pid).flatMap(process -> process.info().totalCpuDuration());
            if (used.isEmpty()) {
                throw new CommandFailedException(
                        "there is no process "
                                + pid
                                + ": --pids must list the process ids of running nodes");
            }
            totalNs += used.get().toNanos();
        }
        return totalNs / 1e9;
    }

    private static double ownCpuSeconds() {
        return cpuSeconds(List.of(ProcessHandle.current().pid()));
    }
}
