// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.List;
import java.util.OptionalLong;

/// The parameters of a search for records in one partition.
///
/// @param filter the condition that records must match; validated by the partition's leader
/// @param fromOffset the lower bound, inclusive; 0 for the whole log
/// @param beforeOffset the upper bound, exclusive; `Long.MAX_VALUE` for the whole log
/// @param isOldestFirst whether to search in ascending instead of descending offset order
/// @param maxRecords the maximum number of matches, or 0 for the default
/// @param maxValueBytes the size to which keys and values are truncated, or 0 for the default
/// @param decodes whether to add the JSON of the keys and values that have a schema
public record SearchQuery(
        FilterSpec filter,
        long fromOffset,
        long beforeOffset,
        TimeRange times,
        boolean isOldestFirst,
        int maxRecords,
        int maxValueBytes,
        IsolationLevel isolation,
        boolean decodes) {

    /// The matches of one search call in the order of the search, and the range that remains.
    ///
    /// @param nextFromOffset the `fromOffset` with which the search continues
    /// @param nextBeforeOffset the `beforeOffset` with which the search continues
    /// @param isEnded whether there is nothing left to search
    /// @param counts covers exactly the offsets by which this call has advanced
    /// @param searchedBackToMs the lowest timestamp that was scanned, if any
    /// @param searchedForwardToMs the highest timestamp that was scanned, if any
    public record Result(
            List<RecordCopies.Preview> records,
            long nextFromOffset,
            long nextBeforeOffset,
            boolean isEnded,
            long searchedBytes,
            long searchedRecords,
            FilterCounts counts,
            OptionalLong searchedBackToMs,
            OptionalLong searchedForwardToMs,
            long logStartOffset,
            long highWatermark,
            long lastStableOffset) {}

    /// @throws ApiException `INVALID_REQUEST` if a limit or `fromOffset` is negative
    public SearchQuery {
        if (maxRecords < 0 || maxValueBytes < 0) {
            var field = maxRecords < 0 ? "max_records" : "max_value_bytes";
            throw new ApiException(ApiError.badField(field, "must be 0 or more"));
        }
        ReadQuery.requireNonNegative("from_offset", fromOffset);
    }
}
