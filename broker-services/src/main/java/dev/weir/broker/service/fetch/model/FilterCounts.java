// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.broker.service.fetch.filter.RecordMatcher;

/// The numbers of records that were left out because a filter had no result for them. They show a
/// user whether "no matches" is certain. [RecordMatcher.Result] describes the three causes.
public record FilterCounts(
        long inapplicableRecords, long undecodableRecords, long tooExpensiveRecords) {

    public static final FilterCounts ZERO = new FilterCounts(0, 0, 0);

    public FilterCounts plus(FilterCounts other) {
        return new FilterCounts(
                inapplicableRecords + other.inapplicableRecords,
                undecodableRecords + other.undecodableRecords,
                tooExpensiveRecords + other.tooExpensiveRecords);
    }

    public FilterCounts minus(FilterCounts other) {
        return new FilterCounts(
                inapplicableRecords - other.inapplicableRecords,
                undecodableRecords - other.undecodableRecords,
                tooExpensiveRecords - other.tooExpensiveRecords);
    }
}
