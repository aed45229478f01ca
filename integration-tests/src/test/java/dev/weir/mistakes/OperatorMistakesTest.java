// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.mistakes.MistakeRun.Result;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Runs random sequences of operator mistakes on real nodes. It checks that Weir never destroys the
/// last copy of a record, and that any data loss is reported. `Mistake.Kind` lists the mistakes,
/// and `MistakeChecker` the checks. No write is left incomplete, Ratis always closes normally, and
/// the network never fails. `PowerLossIT` and `ChaosIT` cover those faults.
///
/// Some seeds have tiered topics, but no step damages their bucket.
@Tag("chaos")
@Isolated
class OperatorMistakesTest {
    /// The seeds that run by default, beside the recorded scenarios.
    private static final List<Long> DEFAULT_SEEDS = List.of(1L, 2L);

    /// @param property the system property that selects the scenario by its seed
    private record Selection(String property, MistakeScenario scenario) {
        static Selection generated(long seed) {
            return new Selection("mistakes.seeds", MistakeScenario.generate(seed));
        }

        static Selection recorded(MistakeScenario scenario) {
            return new Selection("mistakes.recorded", scenario);
        }

        String option() {
            return "-D" + property + "=" + scenario.seed();
        }
    }

    @Test
    @Timeout(value = 12, unit = TimeUnit.HOURS)
    void sequencesLoseNoLastCopyAndHideNoLoss(@TempDir Path directory) {
        var selections = selections();
        assertThat(selections).as("the selected scenarios").isNotEmpty();
        List<Result> results;
        try (var threads =
                Executors.newFixedThreadPool(Integer.getInteger("mistakes.parallel", 4))) {
            var runs =
                    selections.stream()
                            .map(
                                    each ->
                                            CompletableFuture.supplyAsync(
                                                    () -> run(each, directory), threads))
                            .toList();
            results = runs.stream().map(CompletableFuture::join).toList();
        }

        var failed =
                IntStream.range(0, results.size())
                        .filter(index -> !results.get(index).violations().isEmpty())
                        .mapToObj(index -> selections.get(index).option())
                        .toList();
        System.out.printf(
                "mistakes: %d sequences, %d damaged a copy of an acknowledged record, %d failed%n",
                results.size(),
                results.stream().filter(Result::hasDamagedCopy).count(),
                failed.size());
        assertThat(failed)
                .as("the scenarios that failed, whose files are in %s", directory)
                .isEmpty();
    }

    private static List<Selection> selections() {
        var first = Long.getLong("mistakes.first");
        var count = Integer.getInteger("mistakes.count");
        if (first != null || count != null) {
            return LongStream.iterate(first == null ? 1 : first, seed -> seed + 1)
                    .limit(count == null ? 1 : count)
                    .mapToObj(Selection::generated)
                    .toList();
        }
        var seeds = numbers("mistakes.seeds");
        var recorded = numbers("mistakes.recorded");
        boolean isDefault = seeds.isEmpty() && recorded.isEmpty();
        return Stream.concat(
                        MistakeScenario.recorded().stream()
                                .filter(scenario -> isDefault || recorded.contains(scenario.seed()))
                                .map(Selection::recorded),
                        (isDefault ? DEFAULT_SEEDS : seeds).stream().map(Selection::generated))
                .toList();
    }

    private static List<Long> numbers(String property) {
        return Pattern.compile(",")
                .splitAsStream(System.getProperty(property, ""))
                .filter(number -> !number.isEmpty())
                .map(Long::valueOf)
                .distinct()
                .toList();
    }

    private static Result run(Selection selection, Path directory) {
        var scenario = selection.scenario();
        var result =
                MistakeRun.run(
                        scenario, directory.resolve(selection.property() + "-" + scenario.seed()));
        boolean hasFailed = !result.violations().isEmpty();
        var text =
                new StringBuilder(
                        "mistakes: %s in %d s:\n%s\n"
                                .formatted(
                                        hasFailed ? "FAILED" : "passed",
                                        result.time().toSeconds(),
                                        scenario));
        if (hasFailed || Boolean.getBoolean("mistakes.verbose")) {
            result.events().forEach(event -> text.append("  ").append(event).append('\n'));
        }
        result.violations().forEach(violation -> text.append("  ").append(violation).append('\n'));
        if (hasFailed) {
            text.append(
                    "  replay: ./weir-dev test %s OperatorMistakesTest\n"
                            .formatted(selection.option()));
        }
        System.out.print(text);
        return result;
    }
}
