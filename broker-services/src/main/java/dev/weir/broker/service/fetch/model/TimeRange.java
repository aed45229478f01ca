// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

/// The timestamps that a search or a re-send selects, in milliseconds since the Unix epoch.
/// Producers choose timestamps, so the records of a time range need not be adjacent in the log.
///
/// @param sinceMs the lowest timestamp, inclusive; `Long.MIN_VALUE` for no limit
/// @param untilMs the highest timestamp, inclusive; `Long.MAX_VALUE` for no limit
public record TimeRange(long sinceMs, long untilMs) {

    /// Contains every timestamp.
    public static final TimeRange ALL = new TimeRange(Long.MIN_VALUE, Long.MAX_VALUE);

    public boolean contains(long timestampMs) {
        return sinceMs <= timestampMs && timestampMs <= untilMs;
    }
}
