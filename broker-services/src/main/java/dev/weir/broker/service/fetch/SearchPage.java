// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.service.fetch.model.FilterCounts;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.RecordCopies.Preview;
import dev.weir.broker.service.fetch.model.SearchQuery;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.record.Record;

import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.OptionalLong;

/// The response of one search call while it is being collected. It also defines the limits of a
/// call, which are the same in both directions. Not thread-safe.
final class SearchPage {

    private static final int DEFAULT_RECORDS = 50;
    private static final int MAX_RECORDS = 1_000;
    private static final int DEFAULT_VALUE_BYTES = 2_000;
    private static final int MAX_VALUE_BYTES = 1 << 20;

    /// The approximate limit on the stored bytes that one call scans.
    private static final long MAX_SEARCHED_BYTES = 8 << 20;

    /// The size limit of a response, which its last record may exceed.
    private static final long MAX_FOUND_BYTES = 2 << 20;

    private final ReadBounds bounds;
    private final int maxRecords;
    private final int maxValueBytes;
    private final long maxFoundBytes;
    private final List<Preview> matches = new ArrayList<>();
    private final LongSummaryStatistics timestampsMs = new LongSummaryStatistics();
    private FilterCounts counts = FilterCounts.ZERO;
    private final LongSummaryStatistics previewBytes = new LongSummaryStatistics();
    private long foundBytes;
    private long searchedBytes;

    SearchPage(SearchQuery query, ReadBounds bounds) {
        this.bounds = bounds;
        maxRecords =
                query.maxRecords() == 0
                        ? DEFAULT_RECORDS
                        : Math.min(query.maxRecords(), MAX_RECORDS);
        maxValueBytes =
                query.maxValueBytes() == 0
                        ? DEFAULT_VALUE_BYTES
                        : Math.min(query.maxValueBytes(), MAX_VALUE_BYTES);
        // Leaves space for the JSON of the last record.
        int jsonBytes = maxValueBytes + Math.min(maxValueBytes, SchemaDecoder.MAX_KEY_BYTES);
        maxFoundBytes = MAX_FOUND_BYTES - (query.decodes() ? jsonBytes : 0);
    }

    /// Copies a record in the form in which the response would contain it.
    Preview preview(Record record, DecodedParts decoded) {
        var preview = RecordCopies.preview(record, decoded, maxValueBytes);
        previewBytes.accept(preview.sizeBytes());
        return preview;
    }

    /// Returns an upper estimate of the previews that the search still holds, in bytes.
    long retainedBytes() {
        long largestBytes = Math.max(0, previewBytes.getMax());
        long fullBytes = Math.min(maxRecords * largestBytes, maxFoundBytes + largestBytes);
        return Math.min(previewBytes.getSum(), fullBytes);
    }

    void addMatch(Preview match) {
        matches.add(match);
        foundBytes += match.sizeBytes();
    }

    /// Adds the statistics of offsets that the search has passed.
    void addScanned(LongSummaryStatistics scannedTimestampsMs, FilterCounts scannedCounts) {
        timestampsMs.combine(scannedTimestampsMs);
        counts = counts.plus(scannedCounts);
    }

    void addSearchedBytes(long bytes) {
        searchedBytes += bytes;
    }

    long searchedBytes() {
        return searchedBytes;
    }

    /// Returns whether the response would be full with this many further matches and bytes.
    boolean isFullWith(int records, long bytes) {
        return matches.size() + records >= maxRecords || foundBytes + bytes >= maxFoundBytes;
    }

    /// Returns whether the response is full, or the call has scanned as much as it may.
    boolean isComplete() {
        return isFullWith(0, 0) || searchedBytes >= MAX_SEARCHED_BYTES;
    }

    /// Returns the response, given the range of offsets that remains to be searched.
    SearchQuery.Result toResult(long fromOffset, long beforeOffset) {
        boolean hasScanned = timestampsMs.getCount() > 0;
        return new SearchQuery.Result(
                matches,
                fromOffset,
                beforeOffset,
                fromOffset >= beforeOffset,
                searchedBytes,
                timestampsMs.getCount(),
                counts,
                hasScanned ? OptionalLong.of(timestampsMs.getMin()) : OptionalLong.empty(),
                hasScanned ? OptionalLong.of(timestampsMs.getMax()) : OptionalLong.empty(),
                bounds.logStartOffset(),
                bounds.highWatermark(),
                bounds.lastStableOffset());
    }
}
