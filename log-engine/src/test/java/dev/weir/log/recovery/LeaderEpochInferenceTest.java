// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;

/// Tests inferring the original leader epoch of a batch from the neighboring batches and the epoch
/// history.
class LeaderEpochInferenceTest {

    @ParameterizedTest
    @CsvSource(
            nullValues = "-",
            value = {
                // storedEpoch, minEpoch, isExact, following epochs, original epoch
                "3, 3, false, '3 3', 3",
                "7, 3, false, '7 9', 7",
                "7, 3, false, '', 7",
                // The epoch was raised: two later batches have lower epochs.
                "7, 3, false, '3 3', 3",
                "1073741827, 3, false, '3 4', 3",
                // Either this batch or the next one may be corrupt.
                "7, 3, false, '3', -",
                "7, 3, false, '3 7', -",
                // The epoch was lowered: the neighboring batches determine it.
                "1, 3, false, '3', 3",
                "1, 3, false, '3 3', 3",
                // The batch may have been the only one of a new epoch.
                "1, 3, false, '', -",
                "0, 1, false, '4 4', -",
                // More than one bit differs.
                "12, 3, false, '3 3', -",
                // The epoch history has the exact value.
                "3, 3, true, '', 3",
                "7, 3, true, '', 3",
                "7, 3, true, '7 7', 3",
                "1, 3, true, '', 3",
                "12, 3, true, '12 12', -",
            })
    void infersOriginalEpoch(
            int storedEpoch, int minEpoch, boolean isExact, String following, Integer original) {
        var epochs =
                Arrays.stream(following.split(" "))
                        .filter(epoch -> !epoch.isEmpty())
                        .map(Integer::valueOf)
                        .toList();

        assertThat(new LeaderEpochInference(storedEpoch, minEpoch, isExact, epochs).originalEpoch())
                .isEqualTo(original == null ? OptionalInt.empty() : OptionalInt.of(original));
    }

    /// Covers all logs of five batches in epochs 0 to 4, without an epoch history.
    @Test
    void neverInfersWrongEpochAfterSingleBitFlip() {
        for (var log : logs(new ArrayList<>(), 5)) {
            for (var changed = 0; changed < log.size(); changed++) {
                for (var bit = 0; bit < 3; bit++) {
                    var read = new ArrayList<>(log);
                    read.set(changed, log.get(changed) ^ 1 << bit);
                    assertNeverWrong(log, read);
                }
            }
        }
    }

    private static void assertNeverWrong(List<Integer> log, List<Integer> read) {
        var before = 0;
        for (var i = 0; i < log.size(); i++) {
            var following = read.subList(i + 1, Math.min(i + 3, read.size()));
            var original =
                    new LeaderEpochInference(read.get(i), before, false, following).originalEpoch();
            if (original.isEmpty()) {
                return;
            }
            before = original.getAsInt();
            if (before != log.get(i)) {
                // The flip is undetectable, because the stored epochs are still in order.
                assertThat(before).as("%s read as %s", log, read).isEqualTo(read.get(i));
                assertThat(read).isSorted();
            }
        }
    }

    private static List<List<Integer>> logs(List<Integer> prefix, int length) {
        if (prefix.size() == length) {
            return List.of(List.copyOf(prefix));
        }
        var all = new ArrayList<List<Integer>>();
        for (var epoch = prefix.isEmpty() ? 0 : prefix.getLast(); epoch < 5; epoch++) {
            prefix.add(epoch);
            all.addAll(logs(prefix, length));
            prefix.removeLast();
        }
        return all;
    }
}
