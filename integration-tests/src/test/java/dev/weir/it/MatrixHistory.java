// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Records the writes of one test application in [ClientMatrixIT], and checks the records read back
/// against them, for example for losses, duplicates and partly visible transactions. Not
/// thread-safe.
final class MatrixHistory {
    enum Status {
        ACKNOWLEDGED,
        UNKNOWN,
        ABORTED
    }

    private final Map<List<String>, Status> writes = new LinkedHashMap<>();

    /// Returns a record's value. The numbers of a partition must increase.
    static String value(int partition, int number) {
        return partition + ":" + number;
    }

    static int partition(String value) {
        return Integer.parseInt(value.substring(0, value.indexOf(':')));
    }

    /// Sets the status of a single record, or of all records of a transaction.
    void put(List<String> values, Status status) {
        writes.put(values, status);
    }

    List<String> acknowledged() {
        return writes.keySet().stream()
                .filter(values -> writes.get(values) == Status.ACKNOWLEDGED)
                .flatMap(List::stream)
                .toList();
    }

    /// Returns the first violation in the committed content of the topic.
    Optional<String> checkLog(List<String> log, boolean allowsDuplicates) {
        if (!allowsDuplicates && Set.copyOf(log).size() < log.size()) {
            return Optional.of("a record is stored twice");
        }
        if (!log.containsAll(acknowledged())) {
            return Optional.of("an acknowledged record is missing");
        }
        if (writes.keySet().stream()
                .anyMatch(
                        values -> !log.containsAll(values) && !Collections.disjoint(log, values))) {
            return Optional.of("only a part of a transaction is visible");
        }
        return checkReceived(log);
    }

    /// Returns the first violation in what a consumer received. It may have received records again,
    /// and may not have reached the end.
    Optional<String> checkReceived(List<String> received) {
        var statuses = new HashMap<String, Status>();
        writes.forEach((values, status) -> values.forEach(value -> statuses.put(value, status)));
        var expected =
                acknowledged().stream()
                        .collect(
                                Collectors.groupingBy(
                                        MatrixHistory::partition,
                                        Collectors.toCollection(ArrayDeque::new)));
        for (var value : new LinkedHashSet<>(received)) {
            var status = statuses.get(value);
            if (status == null) {
                return Optional.of("a record that nobody wrote is visible");
            } else if (status == Status.ABORTED) {
                return Optional.of("an aborted record is visible");
            } else if (status == Status.ACKNOWLEDGED
                    && !value.equals(expected.get(partition(value)).poll())) {
                return Optional.of("a record is skipped or out of order");
            }
        }
        return Optional.empty();
    }
}
