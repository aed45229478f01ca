// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;

/// Applies a filter and a time range to the records of one request, and counts the work and the
/// records for which the filter has no result. Search, read, re-send and the console's live view
/// all use it, so that they select the same records.
///
/// Not thread-safe. Must not run on an event loop.
public final class RecordSelector {

    /// The work after which a request should respond, in [RecordMatcher] steps.
    public static final long MAX_REQUEST_STEPS = 64_000_000;

    private final RecordMatcher matcher;
    private final TimeRange times;
    private long inapplicableRecords;
    private long undecodableRecords;
    private long tooExpensiveRecords;
    private long steps;
    private long filteredBytes;

    public RecordSelector(RecordMatcher matcher, TimeRange times) {
        this.matcher = matcher;
        this.times = times;
    }

    /// Returns the parts of a record that [#select] reads.
    public DecodeScope usedParts() {
        return matcher.usedParts();
    }

    /// Returns whether the record is within the time range. Other records need not be decoded.
    public boolean isInTimeRange(Record record) {
        return times.contains(record.timestampMs());
    }

    /// Like [#select(Record, DecodedParts)], for a record without schemas.
    public boolean select(Record record) {
        return select(record, DecodedParts.NONE);
    }

    /// Returns whether the record is within the time range and matches the filter.
    public boolean select(Record record, DecodedParts decoded) {
        var evaluation =
                isInTimeRange(record)
                        ? matcher.evaluate(record, decoded)
                        : new RecordMatcher.Evaluation(
                                RecordMatcher.Result.NO_MATCH, RecordMatcher.sizeBytes(record));
        steps += evaluation.steps();
        switch (evaluation.result()) {
            case MATCH -> {
                return true;
            }
            case NO_MATCH -> {}
            case INAPPLICABLE -> inapplicableRecords++;
            case UNDECODABLE -> undecodableRecords++;
            case TOO_EXPENSIVE -> tooExpensiveRecords++;
        }
        filteredBytes += RecordMatcher.sizeBytes(record);
        return false;
    }

    /// Counts other work of the request, such as decoding.
    public void addSteps(long moreSteps) {
        steps += moreSteps;
    }

    /// Counts records that cannot be tested because their batch is corrupt or their schema is
    /// unavailable.
    public void countUndecodable(long records) {
        undecodableRecords += records;
    }

    /// Returns whether the work has reached [#MAX_REQUEST_STEPS].
    public boolean isExhausted() {
        return steps >= MAX_REQUEST_STEPS;
    }

    /// Returns the work so far, in [RecordMatcher] steps.
    public long steps() {
        return steps;
    }

    /// Returns the total size of the records that were not selected.
    public long filteredBytes() {
        return filteredBytes;
    }

    public FilterCounts counts() {
        return new FilterCounts(inapplicableRecords, undecodableRecords, tooExpensiveRecords);
    }
}
