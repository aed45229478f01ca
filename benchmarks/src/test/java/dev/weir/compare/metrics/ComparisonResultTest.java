// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

/// Tests the ratios, table and JSON that [ComparisonResult] derives from pairs of benchmark runs.
class ComparisonResultTest {

    private static final BenchmarkMetric RATE =
            new BenchmarkMetric("recordsPerSecond", "records/s", 0);
    private static final BenchmarkMetric CPU =
            new BenchmarkMetric("totalCpuSecondsPerGb", "total CPU s/GB", 2);

    private final ComparisonResult runs = new ComparisonResult("weir", "kafka", List.of(RATE, CPU));

    @Test
    void computesRatioOfMediansAndRatiosByPair() {
        addPair(10, 1);
        addPair(20, 10);
        addPair(30, 3);

        assertThat(runs.ratioOfMedians(RATE)).isEqualTo(20.0 / 3);
        assertThat(runs.ratiosByPair(RATE).values()).containsExactly(10.0, 2.0, 10.0);
    }

    @Test
    void tableHasOneAlignedRowPerMetric() {
        addPair(1_234_567, 100);
        addPair(1_234_569, 100);

        var table = runs.table();

        assertThat(table).hasSize(3);
        assertThat(table).extracting(String::length).containsOnly(table.getFirst().length());
        assertThat(table.get(0))
                .matches(
                        "median / min / max of 2 runs +weir +kafka +weir/kafka of medians +pair by"
                                + " pair");
        assertThat(table.get(1))
                .matches(
                        "records/s +1,234,568 / 1,234,567 / 1,234,569 +100 / 100 / 100 +12345.68"
                                + " +12345.67 12345.69");
        assertThat(table.get(2))
                .matches("total CPU s/GB +0.50 / 0.50 / 0.50 +2.00 / 2.00 / 2.00 +0.25 +0.25 0.25");
    }

    @Test
    void jsonIncludesEveryRun() {
        addPair(10, 4);
        addPair(30, 4);

        assertThat(runs.toMap())
                .containsEntry(
                        "recordsPerSecond",
                        Map.of(
                                "weir",
                                Map.of(
                                        "median",
                                        20.0,
                                        "min",
                                        10.0,
                                        "max",
                                        30.0,
                                        "runs",
                                        List.of(10.0, 30.0)),
                                "kafka",
                                Map.of(
                                        "median",
                                        4.0,
                                        "min",
                                        4.0,
                                        "max",
                                        4.0,
                                        "runs",
                                        List.of(4.0, 4.0)),
                                "ratioOfMedians",
                                5.0,
                                "ratiosByPair",
                                List.of(2.5, 7.5)))
                .containsOnlyKeys("recordsPerSecond", "totalCpuSecondsPerGb");
    }

    @Test
    void rejectsRunWithMissingMetric() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> runs.addPair(Map.of(RATE, 1.0), Map.of(RATE, 1.0, CPU, 1.0)))
                .withMessage("a run of weir has no totalCpuSecondsPerGb");
    }

    private void addPair(double weirRate, double kafkaRate) {
        runs.addPair(Map.of(RATE, weirRate, CPU, 0.5), Map.of(RATE, kafkaRate, CPU, 2.0));
    }
}
