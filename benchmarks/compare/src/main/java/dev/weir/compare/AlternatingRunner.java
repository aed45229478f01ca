// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;
import dev.weir.compare.metrics.MeasurementSeries;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Benchmarks two running clusters by loading one at a time, in the order A B, B A, A B, so that
/// drift in the machine's performance affects both equally.
///
/// CPU time is measured per process, so the idle cluster's usage is not included in the other's
/// results. It still consumes machine resources and is reported separately.
final class AlternatingRunner {

    static final BenchmarkMetric RECORDS_PER_SECOND =
            new BenchmarkMetric("recordsPerSecond", "records/s", 0);
    static final BenchmarkMetric MEGABYTES_PER_SECOND =
            new BenchmarkMetric("megabytesPerSecond", "MB/s", 1);
    static final BenchmarkMetric NODES_CPU =
            new BenchmarkMetric("nodesCpuSecondsPerGb", "CPU s/GB nodes", 2);
    static final BenchmarkMetric CLIENT_CPU =
            new BenchmarkMetric("clientCpuSecondsPerGb", "CPU s/GB client", 2);
    static final BenchmarkMetric TOTAL_CPU =
            new BenchmarkMetric("totalCpuSecondsPerGb", "CPU s/GB total", 2);

    /// The metrics of a maximum-throughput run.
    static final List<BenchmarkMetric> THROUGHPUT_METRICS =
            List.of(RECORDS_PER_SECOND, MEGABYTES_PER_SECOND, NODES_CPU, CLIENT_CPU, TOTAL_CPU);

    private static final int BYTES_PER_MB = 1_000_000;

    private final BenchmarkSession session;
    private final SystemUnderTest weir;
    private final SystemUnderTest other;
    private final Map<SystemUnderTest, List<Double>> idlePercents = new HashMap<>();

    /// Performs one run against one system and returns its measurements.
    interface Trial {
        Map<BenchmarkMetric, Double> run(SystemUnderTest system, int runNumber);
    }

    AlternatingRunner(BenchmarkSession session, SystemUnderTest weir, SystemUnderTest other) {
        this.session = session;
        this.weir = weir;
        this.other = other;
        idlePercents.put(weir, new ArrayList<>());
        idlePercents.put(other, new ArrayList<>());
    }

    /// Returns both systems: the numerator of the ratios, then the denominator.
    List<SystemUnderTest> systems() {
        return List.of(weir, other);
    }

    /// Runs `trial` on both systems the configured number of times, alternating which goes first.
    ComparisonResult alternate(List<BenchmarkMetric> metrics, Trial trial) {
        var result = new ComparisonResult(weir.name(), other.name(), metrics);
        for (var runNumber = 1; runNumber <= session.options().runs; runNumber++) {
            var isWeirFirst = runNumber % 2 == 1;
            var firstResult = runOnce(isWeirFirst ? weir : other, runNumber, metrics, trial);
            var secondResult = runOnce(isWeirFirst ? other : weir, runNumber, metrics, trial);
            result.addPair(
                    isWeirFirst ? firstResult : secondResult,
                    isWeirFirst ? secondResult : firstResult);
        }
        return result;
    }

    /// Runs a client process and measures the nodes' CPU time while it runs.
    ///
    /// @throws ComparisonException if the client did not produce or consume exactly the workload's
    ///   number of records
    Map<BenchmarkMetric, Double> measure(
            SystemUnderTest system,
            SystemUnderTest.ThroughputWorkload load,
            Supplier<SystemUnderTest.ThroughputResult> client) {
        var idle = system == weir ? other : weir;
        var startNs = System.nanoTime();
        var idleBefore = CpuTime.seconds(idle.nodePids());
        var nodesBefore = CpuTime.seconds(system.nodePids());
        var clientResult = client.get();
        var nodesSeconds = CpuTime.seconds(system.nodePids()) - nodesBefore;
        var idleSeconds = CpuTime.seconds(idle.nodePids()) - idleBefore;
        idlePercents.get(idle).add(idleSeconds * 100 * 1e9 / (System.nanoTime() - startNs));
        if (clientResult.records() != load.records()) {
            throw new ComparisonException(
                    "%s: %d of %d records were acknowledged or consumed, so the results are invalid"
                            .formatted(system.name(), clientResult.records(), load.records()));
        }
        var gigabytes = load.gigabytes();
        return Map.of(
                RECORDS_PER_SECOND,
                clientResult.recordsPerSecond(),
                MEGABYTES_PER_SECOND,
                clientResult.recordsPerSecond() * load.recordSize() / BYTES_PER_MB,
                NODES_CPU,
                nodesSeconds / gigabytes,
                CLIENT_CPU,
                clientResult.cpuSeconds() / gigabytes,
                TOTAL_CPU,
                (nodesSeconds + clientResult.cpuSeconds()) / gigabytes);
    }

    /// Checks that the topic holds exactly the workload's number of records.
    ///
    /// @throws ComparisonException if it does not
    static void checkStored(SystemUnderTest system, SystemUnderTest.ThroughputWorkload load) {
        var stored = system.storedRecords(load.topic());
        if (stored != load.records()) {
            throw new ComparisonException(
                    "%s: %d records were acknowledged but %d are stored, so the results are invalid"
                            .formatted(system.name(), load.records(), stored));
        }
    }

    /// Returns one line per system with its CPU usage while the other was under load. Empty if that
    /// was not measured.
    List<String> idleLines() {
        return systems().stream()
                .filter(system -> !idlePercents.get(system).isEmpty())
                .map(
                        system ->
                                "CPU usage of %s while idle (not included above): %.1f %% of a core"
                                        .formatted(system.name(), medianIdlePercent(system)))
                .toList();
    }

    /// Returns a scenario's JSON result, with its parameters and descriptions of the machine and
    /// both systems.
    Map<String, Object> toMap(
            String scenario, Map<String, Object> parameters, ComparisonResult result) {
        var map = new LinkedHashMap<String, Object>();
        map.put("scenario", scenario);
        map.put("parameters", parameters);
        map.put("machine", MachineInfo.describe(session.directory()));
        for (var system : systems()) {
            map.put(system.name(), system.describe());
            if (!idlePercents.get(system).isEmpty()) {
                map.put(system.name() + "IdlePercentOfCore", medianIdlePercent(system));
            }
        }
        map.put("metrics", result.toMap());
        map.put("verified", true);
        return map;
    }

    private double medianIdlePercent(SystemUnderTest system) {
        return new MeasurementSeries(idlePercents.get(system)).median();
    }

    private Map<BenchmarkMetric, Double> runOnce(
            SystemUnderTest system, int runNumber, List<BenchmarkMetric> metrics, Trial trial) {
        WaitUtils.settle(session.options().settleMs);
        var measurements = trial.run(system, runNumber);
        var line = new StringBuilder("run %d %-5s".formatted(runNumber, system.name()));
        for (var metric : metrics) {
            line.append("  ")
                    .append(metric.label())
                    .append(' ')
                    .append(metric.format(measurements.get(metric)));
        }
        session.progress("%s", line);
        return measurements;
    }
}
