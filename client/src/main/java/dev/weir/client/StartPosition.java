// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The position at which to start reading a partition: the earliest offset, the latest offset, a
/// given offset or a timestamp.
public sealed interface StartPosition {

    /// Starts at the log start offset.
    StartPosition EARLIEST = new Earliest();

    /// Starts at the end of the readable records.
    StartPosition LATEST = new Latest();

    /// The log start offset, which is the oldest retained record.
    record Earliest() implements StartPosition {}

    /// The last stable offset, or the high watermark with [IsolationLevel#READ_UNCOMMITTED], so
    /// that only records that become readable from now on are read.
    record Latest() implements StartPosition {}

    /// An explicit offset.
    ///
    /// @param offset the first offset to read, inclusive
    record AtOffset(long offset) implements StartPosition {}

    /// The first record whose timestamp is at or after the given time, or [Latest] if there is
    /// none.
    ///
    /// @param timestampMs milliseconds since the Unix epoch
    record AtTimestamp(long timestampMs) implements StartPosition {}

    /// Returns the position of the given offset, inclusive.
    static StartPosition at(long offset) {
        return new AtOffset(offset);
    }

    /// Returns the position of the first record at or after a time, in milliseconds since the Unix
    /// epoch.
    static StartPosition atTimestamp(long timestampMs) {
        return new AtTimestamp(timestampMs);
    }
}
