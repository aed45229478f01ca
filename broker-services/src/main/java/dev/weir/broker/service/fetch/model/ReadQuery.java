// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.List;
import java.util.Optional;

/// The parameters of a single read of decoded records.
///
/// @param maxRecords the maximum number of records, or 0 for the default
/// @param maxBytes the maximum size of the records' keys, values and headers, or 0 for the node's
///   limit
/// @param maxWaitMs how long to wait if there are no records yet
/// @param filter the condition that records must match; validated by the partition's leader
/// @param decodes whether to add the JSON of the keys and values that have a schema
public record ReadQuery(
        ReadStartPosition start,
        int maxRecords,
        int maxBytes,
        int maxWaitMs,
        IsolationLevel isolation,
        FilterSpec filter,
        boolean decodes) {

    /// The records of a read, which share no memory with the log.
    ///
    /// @param nextOffset the offset at which the next read continues
    /// @param counts empty if the read has no filter
    /// @param filteredBytes the size of the scanned records that the filter left out
    public record Result(
            List<ResponseRecord> records,
            long nextOffset,
            ReadBounds bounds,
            Optional<FilterCounts> counts,
            long filteredBytes) {}

    /// @throws ApiException `INVALID_REQUEST` if a limit is negative
    public ReadQuery {
        requireNonNegative("max_records", maxRecords);
        requireNonNegative("max_bytes", maxBytes);
        requireNonNegative("max_wait_ms", maxWaitMs);
    }

    static void requireNonNegative(String field, long value) {
        if (value < 0) {
            throw new ApiException(ApiError.badField(field, "must be 0 or more, not " + value));
        }
    }
}
