// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.SystemUnderTest.LatencyWorkload;
import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.List;
import java.util.Map;

/// The `run latency` benchmark, which measures end-to-end latency from a record's scheduled send
/// time until it is consumed.
@Command(
        name = "latency",
        mixinStandardHelpOptions = true,
        description = {
            "Measures the time from a record's scheduled send time until it is consumed, in one"
                + " process with one clock, using acks=all, three replicas and no linger. Each run"
                + " starts a new client process with its own warm-up.",
            "one-in-flight: each record is sent when the previous one has been consumed, to one"
                    + " partition.",
            "rate-N: N records are scheduled per second, round-robin over six partitions, so that a"
                    + " stall counts for every record that it delays."
        },
        footer = {
            "",
            "Examples:",
            "  benchmarks/compare/run latency --mode one-in-flight --runs 5",
            "  benchmarks/compare/run latency --mode rate-1000 --runs 5 --durability fsync"
        })
final class LatencyScenario extends ClusterScenario {

    private static final BenchmarkMetric P50 = new BenchmarkMetric("p50Ms", "p50 ms", 3);
    private static final BenchmarkMetric P99 = new BenchmarkMetric("p99Ms", "p99 ms", 3);
    private static final BenchmarkMetric P999 = new BenchmarkMetric("p999Ms", "p99.9 ms", 3);
    private static final BenchmarkMetric MAX = new BenchmarkMetric("maxMs", "max ms", 3);
    private static final BenchmarkMetric RATE =
            new BenchmarkMetric("recordsPerSecond", "records/s", 0);

    private static final String RATE_PREFIX = "rate-";
    private static final int RATE_PARTITIONS = 6;

    @Option(
            names = "--mode",
            required = true,
            paramLabel = "one-in-flight|rate-N",
            description = "The send schedule, as described above.")
    private String mode = "";

    @Option(
            names = "--warm-up-seconds",
            paramLabel = "S",
            defaultValue = "25",
            description = "The warm-up time of each client process. Default: ${DEFAULT-VALUE}.")
    private long warmUpSeconds;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "12",
            description = "The measured time of each run. Default: ${DEFAULT-VALUE}.")
    private long seconds;

    @Option(
            names = "--group",
            description = "Consume as a member of a consumer group, with auto-commit.")
    private boolean useGroup;

    LatencyScenario() {
        super("latency");
    }

    @Override
    void validate() {
        if (!isOneInFlight()) {
            rate();
        }
        if (seconds < 1 || warmUpSeconds < 0 || cluster.recordSize < Long.BYTES) {
            throw new ComparisonException("use --seconds 1 or more, and --record-size 8 or more");
        }
    }

    private boolean isOneInFlight() {
        return mode.equals("one-in-flight");
    }

    @Override
    boolean printsIdleUsage() {
        return false;
    }

    @Override
    ComparisonResult compare(
            BenchmarkSession session, AlternatingRunner runner, Map<String, Object> parameters) {
        var isOneInFlight = isOneInFlight();
        var rate = isOneInFlight ? 0 : rate();
        var partitions = isOneInFlight ? 1 : RATE_PARTITIONS;

        parameters.put("mode", mode);
        parameters.put("warmUpSeconds", warmUpSeconds);
        parameters.put("seconds", seconds);
        parameters.put("group", useGroup);
        return runner.alternate(
                List.of(P50, P99, P999, MAX, RATE),
                (system, runNumber) -> {
                    var load =
                            new LatencyWorkload(
                                    "run-" + runNumber,
                                    partitions,
                                    cluster.recordSize,
                                    isOneInFlight,
                                    rate,
                                    warmUpSeconds,
                                    seconds,
                                    useGroup ? "run-" + runNumber : "");
                    system.createTopic(cluster.topic(system, load.topic(), partitions));
                    var latencyResult = system.latency(load);
                    check(system, latencyResult, rate * seconds);
                    session.deleteTopic(system, load.topic());
                    return Map.of(
                            P50,
                            latencyResult.p50Ms(),
                            P99,
                            latencyResult.p99Ms(),
                            P999,
                            latencyResult.p999Ms(),
                            MAX,
                            latencyResult.maxMs(),
                            RATE,
                            latencyResult.records() / (double) seconds);
                });
    }

    private long rate() {
        try {
            var rate =
                    mode.startsWith(RATE_PREFIX)
                            ? Long.parseLong(mode.substring(RATE_PREFIX.length()))
                            : 0;
            if (rate > 0) {
                return rate;
            }
        } catch (NumberFormatException e) {
            // Reported below.
        }
        throw new ComparisonException("--mode %s: use one-in-flight or rate-1000".formatted(mode));
    }

    /// Checks that the measured window contains the expected number of records. The clients already
    /// verify that every record sent was received.
    private static void check(
            SystemUnderTest system, SystemUnderTest.LatencyResult latencyResult, long expected) {
        var missing = Math.abs(latencyResult.records() - expected);
        if (latencyResult.records() == 0 || expected > 0 && missing > 1) {
            throw new ComparisonException(
                    "%s: %d records were timed but %d were scheduled, so the results are invalid"
                            .formatted(system.name(), latencyResult.records(), expected));
        }
    }
}
