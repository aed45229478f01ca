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

/// Two clusters that run at the same time and are loaded in turn, never both: in the order A B, B
/// A, A B, so that a drift of the machine meets both alike.
///
/// CPU is counted by process, so what the idle cluster uses is not in the other's figures; it does
/// take a part of the machine, which is reported.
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

    /// What a load as fast as it goes measures.
    static final List<BenchmarkMetric> THROUGHPUT_METRICS =
            List.of(RECORDS_PER_SECOND, MEGABYTES_PER_SECOND, NODES_CPU, CLIENT_CPU, TOTAL_CPU);

    private static final int BYTES_PER_MB = 1_000_000;

    private final BenchmarkSession session;
    private final SystemUnderTest weir;
    private final SystemUnderTest other;
    private final Map<SystemUnderTest, List<Double>> idlePercents = new HashMap<>();

    /// One run of one of the two.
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

    /// Both, in the order in which they are named in a ratio.
    List<SystemUnderTest> systems() {
        return List.of(weir, other);
    }

    /// Runs them in turn.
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

    /// Runs a client process and counts the CPU of the nodes meanwhile.
    ///
    /// @throws ComparisonException not as many records as the load has were acknowledged or
    ///   consumed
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
                    "%s: %d of %d records were acknowledged or consumed: no figure is worth much"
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

    /// @throws ComparisonException the topic does not hold exactly so many records
    static void checkStored(SystemUnderTest system, SystemUnderTest.ThroughputWorkload load) {
        var stored = system.storedRecords(load.topic());
        if (stored != load.records()) {
            throw new ComparisonException(
                    "%s: %d records were acknowledged and %d are stored: no figure is worth much"
                            .formatted(system.name(), load.records(), stored));
        }
    }

    /// A line a product: what it used while the other was loaded. Empty when that was not measured.
    List<String> idleLines() {
        return systems().stream()
                .filter(system -> !idlePercents.get(system).isEmpty())
                .map(
                        system ->
                                "idle %s meanwhile (in no figure above): %.1f %% of a core"
                                        .formatted(system.name(), medianIdlePercent(system)))
                .toList();
    }

    /// The head and the tail of a scenario's JSON line.
    Map<String, Object> toMap(
            String scenario, Map<String, Object> parameters, ComparisonResult result) {
        var map = new LinkedHashMap<String, Object>();
        map.put("scenario", scenario);
        map.put("asked", parameters);
        map.put("machine", MachineInfo.describe(session.directory()));
        for (var system : systems()) {
            map.put(system.name(), system.describe());
            if (!idlePercents.get(system).isEmpty()) {
                map.put(system.name() + "IdlePercentOfCore", medianIdlePercent(system));
            }
        }
        map.put("figures", result.toMap());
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
