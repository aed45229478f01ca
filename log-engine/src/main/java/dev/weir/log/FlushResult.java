// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.error.LogException;

/// The outcome of flushing (fsyncing) a partition log, as returned by
/// [PartitionLog#complete(FlushTicket)].
public sealed interface FlushResult {

    /// The flush succeeded: all records below `durableEndOffset` are on stable storage.
    ///
    /// @param durableEndOffset the end of the durable records, exclusive; only a truncation or
    ///   reset can lower it
    record Durable(long durableEndOffset) implements FlushResult {}

    /// The log was truncated, reset or closed after the flush began, so the result is ignored.
    record Superseded() implements FlushResult {}

    /// The flush could not write the log's metadata files because the disk was full or no file
    /// descriptors were available. The durable end offset is unchanged, and the next flush retries
    /// all of the work.
    ///
    /// @param cause a [LogException.DiskFullException] or
    ///   [LogException.ResourcesExhaustedException]
    record Rejected(LogException cause) implements FlushResult {}

    /// The flush failed permanently. Neither the log nor its data directory accepts further writes.
    ///
    /// @param cause the first failure
    record Failed(LogException cause) implements FlushResult {}
}
