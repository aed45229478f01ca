// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// The immutable configuration of a [Worker]. Start from [#of] and change values with the `with...`
/// methods. Retry delays, dead letters and ordering are settings of the group.
///
/// @param group the id of the share group
/// @param topics the names of existing topics; at least one
/// @param concurrency the most handlers that run at once; from 1 to 10,000
/// @param maxUnacknowledged the most records that the worker holds, including those that wait for a
///   handler; up to 10,000, or 0 for the value of `concurrency`
public record WorkerConfig(
        String group, List<String> topics, int concurrency, int maxUnacknowledged) {

    private static final int MAX_RECORDS = 10_000;

    /// Validates the configuration.
    ///
    /// @throws IllegalArgumentException if a value is out of range
    public WorkerConfig {
        topics = List.copyOf(topics);
        if (group.isEmpty()) {
            throw new IllegalArgumentException("group must not be empty");
        }
        if (topics.isEmpty()) {
            throw new IllegalArgumentException("topics must not be empty");
        }
        requireInRange("concurrency", concurrency, 1);
        requireInRange("maxUnacknowledged", maxUnacknowledged, 0);
    }

    private static void requireInRange(String name, int value, int min) {
        if (value < min || value > MAX_RECORDS) {
            throw new IllegalArgumentException(
                    "%s must be between %d and %d, but is %d"
                            .formatted(name, min, MAX_RECORDS, value));
        }
    }

    /// Returns the configuration of a worker that holds and processes one record at a time.
    public static WorkerConfig of(String group, String... topics) {
        return new WorkerConfig(group, List.of(topics), 1, 0);
    }

    /// Returns a copy with the given number of concurrent handlers.
    public WorkerConfig withConcurrency(int newConcurrency) {
        return new WorkerConfig(group, topics, newConcurrency, maxUnacknowledged);
    }

    /// Returns a copy with the given limit on the records that the worker holds.
    ///
    /// With a limit above `concurrency`, more records share a commit, but other workers cannot take
    /// the records that wait for a handler.
    public WorkerConfig withMaxUnacknowledged(int newMaxUnacknowledged) {
        return new WorkerConfig(group, topics, concurrency, newMaxUnacknowledged);
    }
}
