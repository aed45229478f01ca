// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import dev.weir.api.v1.DecodedRecord;
import dev.weir.api.v1.RecordFilter;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.record.Record;

import java.util.function.BiFunction;

/// Compiles the record filters of `weir consume`. The implementation is part of the server's code,
/// on which this module must not depend, so the binary passes it to [ConsumeCommand].
public interface FilterCompiler {

    /// The outcome of testing one record.
    enum Result {
        MATCH,
        NO_MATCH,
        /// A field has another type or, unless the filter is a group's, is missing.
        INAPPLICABLE,
        UNDECODABLE,
        TOO_EXPENSIVE
    }

    /// A compiled filter.
    ///
    /// @param test tests a record, given the JSON of the parts that the filter reads
    record Compiled(
            BiFunction<Record, DecodedRecord, Result> test, boolean readsKey, boolean readsValue) {
        static final Compiled MATCH_ALL = new Compiled((_, _) -> Result.MATCH, false, false);
    }

    /// Compiles a filter.
    ///
    /// @param isForGroup whether `MATCH` and `NO_MATCH` mean that a group delivers or skips the
    ///   record, and the other results that it delivers and marks it
    /// @throws CommandFailedException if the filter is invalid
    Compiled compile(RecordFilter filter, boolean isForGroup);
}
