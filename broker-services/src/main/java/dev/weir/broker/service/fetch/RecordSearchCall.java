// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.InternalErrors;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.service.fetch.filter.RecordSearchFilter;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.RecordCopies.Preview;
import dev.weir.broker.service.fetch.model.SearchQuery;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Executes one [SearchQuery]: scans a local partition from newest to oldest for records that match
/// a filter.
///
/// A log can only be read forwards, so the search reads a window of offsets just before its
/// position, keeps the matches, and continues with the preceding window. Windows grow while they
/// contain little data.
///
/// The work is bounded in [RecordSearchFilter] steps. A window that turns out too expensive is
/// abandoned and replaced by one of at most half its length. Of a window's matches, only the newest
/// that fit into a response are retained.
///
/// Reads are issued one at a time and decoded on worker threads.
final class RecordSearchCall {

    private static final int DEFAULT_RECORDS = 50;
    private static final int MAX_RECORDS = 1_000;
    private static final int DEFAULT_VALUE_BYTES = 2_000;
    private static final int MAX_VALUE_BYTES = 1 << 20;

    /// The length of the first window, in offsets.
    private static final long INITIAL_WINDOW_OFFSETS = 64;

    /// The approximate limit on the bytes that one call scans.
    private static final long MAX_SEARCHED_BYTES = 8 << 20;

    /// The next window is shorter after one that reaches this size.
    private static final long TARGET_WINDOW_BYTES = 1 << 20;

    /// A call responds after the window in which it exceeds this many filter steps.
    private static final long MAX_CALL_STEPS = 64_000_000;

    /// A window is abandoned when it exceeds this many filter steps before its last offset.
    private static final long MAX_WINDOW_STEPS = 32_000_000;

    private static final int READ_BYTES = 1 << 20;

    /// The size limit of a response, which its last record may exceed.
    private static final long MAX_FOUND_BYTES = 2 << 20;

    private final Executor workers;
    private final SearchQuery query;
    private final RecordSearchFilter filter;
    private final Partition replica;
    private final PartitionErrors errors;
    private final FetchMemoryLimiter.Lease memory;
    private final CompletableFuture<SearchQuery.Result> result = new CompletableFuture<>();
    private final List<Preview> matches = new ArrayList<>();

    /// The matches in the current window, oldest first.
    private final ArrayDeque<Preview> windowMatches = new ArrayDeque<>();

    /// The offsets of records that were too large for the filter. Each such record is larger than
    /// 20 kB, so the limits on steps also limit this list.
    private final List<Long> skipped = new ArrayList<>();

    private long startOffset;
    private long highWatermark;
    private long lastStableOffset;

    /// All offsets from this one upwards have been scanned.
    private long beforeOffset;

    private long windowLength = INITIAL_WINDOW_OFFSETS;
    private long windowStart;
    private long windowBytes;
    private long windowSteps;
    private long windowFoundBytes;
    private long windowRecords;
    private long windowOldestMs;

    /// Whether older matches in the current window were dropped to bound memory.
    private boolean hasDroppedMatches;

    /// The length with which the current window must be restarted; 0 if it is not abandoned.
    private long retryWindowLength;

    private long steps;
    private long foundBytes;
    private long searchedBytes;
    private long searchedRecords;
    private long oldestMs = Long.MAX_VALUE;

    RecordSearchCall(
            FetchService service,
            RouteTarget target,
            SearchQuery query,
            FetchMemoryLimiter.Lease memory) {
        this.workers = service.workers;
        this.query = query;
        this.filter = RecordSearchFilter.of(query.filter());
        this.replica = service.replica(target);
        this.errors = target.errors();
        this.memory = memory;
    }

    /// Starts the search with a read at the high watermark, which returns the log's current bounds.
    /// Cancelling the result stops the search.
    CompletableFuture<SearchQuery.Result> start() {
        read(replica.status().highWatermark(), true);
        return result;
    }

    private void reject(ApiError error) {
        result.completeExceptionally(new ApiException(error));
    }

    /// Reads from `offset`. The first read only determines the log's bounds.
    private void read(long offset, boolean isFirst) {
        var command =
                new FetchParams(offset, READ_BYTES, OptionalInt.empty(), false, query.isolation());
        replica.fetch(
                command,
                outcome -> {
                    int memoryBytes =
                            outcome instanceof FetchOutcome.Data data
                                    ? data.slice().memoryBytes()
                                    : 0;
                    memory.release();
                    if (!memory.tryAdd(memoryBytes)) {
                        release(outcome);
                        memory.await(memoryBytes, () -> read(offset, isFirst));
                        return;
                    }
                    try {
                        workers.execute(() -> onOutcome(outcome, offset, isFirst));
                    } catch (RejectedExecutionException full) {
                        release(outcome);
                        reject(OverloadErrors.ofWorkers());
                    }
                });
    }

    private static void release(FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Data data) {
            data.slice().release();
        }
    }

    private void onOutcome(FetchOutcome outcome, long offset, boolean isFirst) {
        try {
            switch (outcome) {
                case FetchOutcome.Data data when isFirst -> {
                    data.slice().release();
                    begin(data);
                }
                case FetchOutcome.Data data -> {
                    long next;
                    try {
                        next = scan(data, offset);
                    } finally {
                        data.slice().release();
                    }
                    continueAt(next);
                }
                // The log's bounds changed concurrently. Records below the new start offset are
                // gone.
                case FetchOutcome.OffsetOutOfRange range when isFirst ->
                        read(range.highWatermark(), true);
                case FetchOutcome.OffsetOutOfRange range when offset < range.logStartOffset() -> {
                    startOffset = range.logStartOffset();
                    continueAt(Math.min(startOffset, beforeOffset));
                }
                case FetchOutcome.Corrupt corrupt when corrupt.nextOffset().isPresent() ->
                        continueAt(corrupt.nextOffset().getAsLong());
                default -> reject(errors.of(outcome));
            }
        } catch (RuntimeException | Error e) {
            reject(InternalErrors.logAndConvert("the search", e));
        }
    }

    private void begin(FetchOutcome.Data data) {
        startOffset = data.logStartOffset();
        highWatermark = data.highWatermark();
        lastStableOffset = data.lastStableOffset();
        long endOffset = query.isolation().endOffset(highWatermark, lastStableOffset);
        beforeOffset = Math.clamp(query.beforeOffset(), startOffset, endOffset);
        nextWindow();
    }

    private void nextWindow() {
        boolean isDone =
                matches.size() >= maxRecords()
                        || foundBytes >= MAX_FOUND_BYTES
                        || searchedBytes >= MAX_SEARCHED_BYTES
                        || steps >= MAX_CALL_STEPS
                        || beforeOffset <= startOffset
                        || hasPassedSinceTime()
                        || result.isDone();
        if (isDone) {
            respond();
            return;
        }
        startWindow();
    }

    private void startWindow() {
        windowStart = Math.max(startOffset, beforeOffset - windowLength);
        windowBytes = 0;
        windowSteps = 0;
        windowFoundBytes = 0;
        windowRecords = 0;
        windowOldestMs = Long.MAX_VALUE;
        hasDroppedMatches = false;
        retryWindowLength = 0;
        skipped.removeIf(offset -> offset < beforeOffset);
        windowMatches.clear();
        read(windowStart, false);
    }

    private boolean hasPassedSinceTime() {
        return oldestMs < query.sinceMs();
    }

    /// Continues the current window at `next`, or finishes the window if `next` is at its end.
    private void continueAt(long next) {
        if (retryWindowLength > 0 && !result.isDone()) {
            windowLength = retryWindowLength;
            startWindow();
            return;
        }
        if (next < beforeOffset && !result.isDone()) {
            read(next, false);
            return;
        }
        matches.addAll(windowMatches.reversed());
        foundBytes += windowFoundBytes;
        searchedBytes += windowBytes;
        searchedRecords += windowRecords;
        steps += windowSteps;
        oldestMs = Math.min(oldestMs, windowOldestMs);
        beforeOffset = hasDroppedMatches ? windowMatches.getFirst().record().offset() : windowStart;
        if (windowBytes >= TARGET_WINDOW_BYTES) {
            windowLength = Math.max(1, windowLength / 2);
        } else if (windowSteps * 4 < MAX_WINDOW_STEPS
                && windowLength < highWatermark - startOffset) {
            windowLength *= 4;
        }
        nextWindow();
    }

    /// Scans the fetched batches and returns the offset of the next read.
    private long scan(FetchOutcome.Data data, long fromOffset) {
        long next = fromOffset;
        for (var batch : RecordBatches.in(data.slice().buffer())) {
            if (batch.baseOffset() >= beforeOffset || retryWindowLength > 0) {
                return beforeOffset;
            }
            windowBytes += batch.sizeBytes();
            next = Math.max(next, batch.nextOffset());
            if (!batch.isControl() && batch.nextOffset() > fromOffset) {
                scan(batch, fromOffset);
            }
        }
        // No progress means that the rest of the window was removed by compaction.
        return next == fromOffset ? beforeOffset : next;
    }

    private void scan(RecordBatch batch, long fromOffset) {
        try (var reader = RecordReader.open(batch)) {
            while (reader.hasNext()) {
                var record = reader.next();
                if (record.offset() < fromOffset || record.offset() >= beforeOffset) {
                    continue;
                }
                windowSteps += filter.steps(record);
                long remaining = beforeOffset - record.offset() - 1;
                if (windowSteps > MAX_WINDOW_STEPS && remaining > 0) {
                    retryWindowLength = Math.clamp(record.offset() - windowStart, 1, remaining);
                    return;
                }
                test(record);
            }
        } catch (RecordFormatException corrupt) {
            // Skip the corrupt batch, so that matches in other batches are still returned.
        }
    }

    private void test(Record record) {
        windowRecords++;
        windowOldestMs = Math.min(windowOldestMs, record.timestampMs());
        if (record.timestampMs() < query.sinceMs()) {
            return;
        }
        switch (filter.test(record)) {
            case MATCH -> retain(preview(record));
            case SKIPPED -> skipped.add(record.offset());
            case NO_MATCH -> {}
        }
    }

    /// Adds a match, and drops the oldest ones as long as the others still fill a response.
    private void retain(Preview match) {
        windowMatches.add(match);
        windowFoundBytes += match.sizeBytes();
        while (windowMatches.size() > maxRecords()
                || windowFoundBytes - windowMatches.getFirst().sizeBytes() >= MAX_FOUND_BYTES) {
            windowFoundBytes -= windowMatches.removeFirst().sizeBytes();
            hasDroppedMatches = true;
        }
    }

    private Preview preview(Record record) {
        int requestedBytes = Math.min(query.maxValueBytes(), MAX_VALUE_BYTES);
        int maxBytes = requestedBytes == 0 ? DEFAULT_VALUE_BYTES : requestedBytes;
        return RecordCopies.preview(record, maxBytes);
    }

    private int maxRecords() {
        int requested = query.maxRecords();
        return requested == 0 ? DEFAULT_RECORDS : Math.min(requested, MAX_RECORDS);
    }

    private void respond() {
        int count = 0;
        for (long bytes = 0;
                count < Math.min(matches.size(), maxRecords()) && bytes < MAX_FOUND_BYTES;
                count++) {
            bytes += matches.get(count).sizeBytes();
        }
        var records = matches.subList(0, count);
        // If some matches do not fit, the next call continues below the last one returned.
        long next = count < matches.size() ? records.getLast().record().offset() : beforeOffset;
        boolean isEnded =
                next <= startOffset
                        || (next == beforeOffset && !hasDroppedMatches && hasPassedSinceTime());
        result.complete(
                new SearchQuery.Result(
                        records,
                        next,
                        isEnded,
                        searchedBytes,
                        searchedRecords,
                        skipped.stream().filter(offset -> offset >= next).count(),
                        oldestMs == Long.MAX_VALUE
                                ? OptionalLong.empty()
                                : OptionalLong.of(oldestMs),
                        startOffset,
                        highWatermark,
                        lastStableOffset));
    }
}
