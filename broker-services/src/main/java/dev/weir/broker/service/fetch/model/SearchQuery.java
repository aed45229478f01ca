// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.RecordSearchFilter;
import dev.weir.replica.core.IsolationLevel;

import java.util.List;
import java.util.OptionalLong;

/// The parameters of a search for records in one partition, from newest to oldest.
///
/// @param filter the condition that records must match; see [RecordSearchFilter]
/// @param beforeOffset the offset below which to search; `Long.MAX_VALUE` for the whole log
/// @param sinceMs the oldest timestamp to match. An older record ends the search; `Long.MIN_VALUE`
///   for no limit
/// @param maxRecords the maximum number of matches, or 0 for the default
/// @param maxValueBytes the size to which keys and values are truncated, or 0 for the default
public record SearchQuery(
        String filter,
        long beforeOffset,
        long sinceMs,
        int maxRecords,
        int maxValueBytes,
        IsolationLevel isolation) {

    /// The matches of one search call, newest first, and how far it got.
    ///
    /// @param nextBeforeOffset the `beforeOffset` with which the search continues
    /// @param isEnded whether there is nothing left to search
    /// @param skippedRecords the number of records that were too large for the filter
    /// @param searchedBackToMs the oldest timestamp that was searched, if any
    public record Result(
            List<RecordCopies.Preview> records,
            long nextBeforeOffset,
            boolean isEnded,
            long searchedBytes,
            long searchedRecords,
            long skippedRecords,
            OptionalLong searchedBackToMs,
            long logStartOffset,
            long highWatermark,
            long lastStableOffset) {}

    /// @throws ApiException if a limit or the filter is invalid
    public SearchQuery {
        if (maxRecords < 0 || maxValueBytes < 0) {
            var field = maxRecords < 0 ? "max_records" : "max_value_bytes";
            throw new ApiException(ApiError.badField(field, "must be 0 or more"));
        }
        var _ = RecordSearchFilter.of(filter);
    }
}
