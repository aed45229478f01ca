// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import org.apache.kafka.common.protocol.ApiKeys;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Collects the results of all sequences of a run. Thread-safe.
final class DifferentialReport {

    private static final int EXAMPLES_PER_SIGNATURE = 3;

    private final Map<String, List<String>> failures = new TreeMap<>();
    private final Map<String, Integer> allowed = new TreeMap<>();
    private final Set<String> exercised = new HashSet<>();
    private int responses;
    private int sequences;
    private int endedEarly;

    synchronized void compared(GeneratedRequest request) {
        responses++;
        exercised.add(name(request.api(), request.version()));
    }

    synchronized void allowed(AllowedDifference rule) {
        allowed.merge(rule.id(), 1, Integer::sum);
    }

    synchronized void failed(String signature, String description) {
        failures.computeIfAbsent(signature, _ -> new ArrayList<>()).add(description);
    }

    synchronized void finished(boolean isComplete) {
        sequences++;
        endedEarly += isComplete ? 0 : 1;
    }

    synchronized boolean isExercised(ApiKeys api, int version) {
        return exercised.contains(name(api, version));
    }

    static String name(ApiKeys api, int version) {
        return api.name + " v" + version;
    }

    /// Returns one example of each kind of failure.
    synchronized List<String> failures() {
        return failures.values().stream().map(List::getFirst).toList();
    }

    /// Returns the shortest examples of each kind of failure.
    synchronized String examples() {
        var text = new StringBuilder();
        failures.forEach(
                (signature, examples) -> {
                    text.append("\n== %s (%d times)\n".formatted(signature, examples.size()));
                    examples.stream()
                            .sorted(Comparator.comparingInt(String::length))
                            .limit(EXAMPLES_PER_SIGNATURE)
                            .forEach(example -> text.append(example).append('\n'));
                });
        return text.toString();
    }

    synchronized String summary() {
        return ("%d sequences (%d ended early because the brokers' states diverged), %d responses"
                        + " compared, %d API versions, %d undocumented differences, allowed: %s")
                .formatted(
                        sequences,
                        endedEarly,
                        responses,
                        exercised.size(),
                        failures.values().stream().mapToInt(List::size).sum(),
                        allowed);
    }
}
