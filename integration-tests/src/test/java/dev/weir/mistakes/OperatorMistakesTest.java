// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.mistakes.MistakeSequence.Result;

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
import java.util.stream.LongStream;

/// Runs random sequences of operator mistakes on real nodes. It checks that Weir never destroys the
/// last copy of a record, and that any data loss is reported. `CONTRIBUTING.md` describes the
/// mistakes and the checks.
@Tag("chaos")
@Isolated
class OperatorMistakesTest {
    /// Seeds that have found faults, or that use each of the [TimelineRemedies]. Those above 2000
    /// roll back or cut the power of clusters with tiered topics.
    private static final String FIXED_SEEDS =
            "14,25,44,49,55,60,62,67,68,76,167,244,298,374,1083,2009,2013,2031,2043";

    @Test
    @Timeout(value = 12, unit = TimeUnit.HOURS)
    void sequencesLoseNoLastCopyAndHideNoLoss(@TempDir Path directory) {
        List<Result> results;
        try (var threads =
                Executors.newFixedThreadPool(Integer.getInteger("mistakes.parallel", 4))) {
            var runs =
                    seeds().stream()
                            .map(
                                    seed ->
                                            CompletableFuture.supplyAsync(
                                                    () -> run(seed, directory), threads))
                            .toList();
            results = runs.stream().map(CompletableFuture::join).toList();
        }

        var failed =
                results.stream()
                        .filter(result -> !result.violations().isEmpty())
                        .map(result -> result.plan().seed())
                        .toList();
        System.out.printf(
                "mistakes: %d sequences, %d damaged a copy of an acknowledged record, %d failed%n",
                results.size(),
                results.stream().filter(Result::hasDamagedCopy).count(),
                failed.size());
        assertThat(failed).as("the seeds that failed, whose files are in %s", directory).isEmpty();
    }

    private static List<Long> seeds() {
        var first = Long.getLong("mistakes.first");
        var count = Integer.getInteger("mistakes.count");
        if (first == null && count == null) {
            return Pattern.compile(",")
                    .splitAsStream(System.getProperty("mistakes.seeds", FIXED_SEEDS))
                    .map(Long::valueOf)
                    .distinct()
                    .toList();
        }
        return LongStream.iterate(first == null ? 1 : first, seed -> seed + 1)
                .limit(count == null ? 1 : count)
                .boxed()
                .toList();
    }

    private static Result run(long seed, Path directory) {
        var result = MistakeSequence.run(MistakePlan.of(seed), directory.resolve("seed-" + seed));
        boolean hasFailed = !result.violations().isEmpty();
        var text =
                new StringBuilder(
                        "mistakes: %s in %d s, %s\n"
                                .formatted(
                                        hasFailed ? "FAILED" : "passed",
                                        result.time().toSeconds(),
                                        result.plan()));
        if (hasFailed || Boolean.getBoolean("mistakes.verbose")) {
            result.events().forEach(event -> text.append("  ").append(event).append('\n'));
        }
        result.violations().forEach(violation -> text.append("  ").append(violation).append('\n'));
        if (hasFailed) {
            text.append(
                    "  replay: ./weir-dev test -Dmistakes.seeds=%d OperatorMistakesTest\n"
                            .formatted(seed));
        }
        System.out.print(text);
        return result;
    }
}
