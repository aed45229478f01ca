// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.service.fetch.model.RecordCopies.Preview;
import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.broker.service.fetch.model.SearchQuery;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import java.nio.ByteBuffer;
import java.util.LongSummaryStatistics;

/// The progress of one search call through a range of offsets. A subclass defines the direction.
///
/// A log can only be read forwards, so a scan consists of *windows*: ranges of offsets that are
/// each read in ascending order. The scan does no I/O. [RecordSearchCall] reads at [#position] and
/// passes in the batches, until [#advance] returns false. Not thread-safe.
abstract class SearchScan {

    final SearchPage page;
    final DecodingSelector selection;
    final RecordSelector selector;

    /// The start of the range that remains to be searched, inclusive.
    long fromOffset;

    /// The end of that range and of the current window, exclusive.
    long beforeOffset;

    /// The next offset to read in the current window.
    long position;

    /// The timestamps of the records that were scanned in the current window.
    LongSummaryStatistics windowTimestampsMs = new LongSummaryStatistics();

    SearchScan(SearchPage page, DecodingSelector selection, long fromOffset, long beforeOffset) {
        this.page = page;
        this.selection = selection;
        this.selector = selection.selector;
        this.fromOffset = fromOffset;
        this.beforeOffset = beforeOffset;
        this.position = fromOffset;
    }

    /// Finishes the current window if it is over. Returns whether the call needs another read.
    abstract boolean advance();

    /// Returns whether a limit ends the current window early.
    abstract boolean isWindowAtLimit();

    abstract void onMatch(Preview match);

    final boolean isWindowOver() {
        return position >= beforeOffset || isWindowAtLimit();
    }

    /// Scans the batches of a read at [#position]. Stops before a record whose schema is missing.
    final void scan(ByteBuffer batches) {
        long readOffset = position;
        for (var batch : RecordBatches.in(batches)) {
            skipTo(batch.baseOffset());
            if (isWindowOver()) {
                return;
            }
            scanBatch(batch);
            if (selection.lookups().hasMissing()) {
                return;
            }
            page.addSearchedBytes(batch.sizeBytes());
            if (isWindowOver()) {
                return;
            }
        }
        if (position == readOffset) {
            // Compaction has removed the rest of the window.
            skipTo(beforeOffset);
        }
    }

    private void scanBatch(RecordBatch batch) {
        if (!batch.isControl()) {
            try (var reader = RecordReader.open(batch)) {
                while (reader.hasNext()) {
                    if (isWindowOver() || !tryTest(reader.next())) {
                        return;
                    }
                }
            } catch (RecordFormatException corrupt) {
                skipCorrupt(batch.nextOffset());
            }
        }
        skipTo(batch.nextOffset());
    }

    /// Returns false, without advancing, if a schema is missing.
    private boolean tryTest(Record record) {
        if (record.offset() >= position && record.offset() < beforeOffset) {
            if (!selection.isReady(record)) {
                return false;
            }
            windowTimestampsMs.accept(record.timestampMs());
            var decoded = selection.select(record);
            if (decoded != null) {
                onMatch(page.preview(record, decoded));
            }
        }
        skipTo(record.offset() + 1);
        return true;
    }

    /// Counts the offsets below `nextOffset` as undecodable, and continues after them.
    final void skipCorrupt(long nextOffset) {
        long corruptOffset = position;
        skipTo(nextOffset);
        selector.countUndecodable(position - corruptOffset);
    }

    /// Leaves out the records that were deleted during the call.
    final void skipDeleted(long logStartOffset) {
        fromOffset = Math.max(fromOffset, logStartOffset);
        skipTo(logStartOffset);
    }

    private void skipTo(long offset) {
        position = Math.clamp(offset, position, beforeOffset);
    }

    /// Returns the response, after [#advance] has returned false.
    final SearchQuery.Result result() {
        return page.toResult(fromOffset, beforeOffset);
    }
}
