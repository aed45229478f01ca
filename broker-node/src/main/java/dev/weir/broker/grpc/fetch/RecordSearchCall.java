// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.FoundRecord;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.InternalErrors;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.fetch.RecordSearchFilter;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.OverloadErrors;
import dev.weir.broker.net.RecordProtos;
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
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// One call's look through a partition that this node leads, from the end backwards.
///
/// A log is read forwards. So it reads a stretch before the place where it stands, keeps what
/// matches, and goes on with the stretch before that one. Stretches grow while they are small.
///
/// The work is bounded in [RecordSearchFilter] steps. A stretch that turns out too expensive is
/// abandoned and replaced by one of at most half its length. Of a stretch's matches, only the
/// newest that fit into a response are retained.
///
/// **Threading:** reads and decodes on workers, one after the other.
final class RecordSearchCall {

    private static final int DEFAULT_RECORDS = 50;
    private static final int MAX_RECORDS = 1_000;
    private static final int DEFAULT_VALUE_BYTES = 2_000;
    private static final int MAX_VALUE_BYTES = 1 << 20;

    /// Offsets of the first stretch.
    private static final long INITIAL_WINDOW_OFFSETS = 64;

    /// What one call looks through, about.
    private static final long MAX_SEARCHED_BYTES = 8 << 20;

    /// A stretch of this size is not made longer.
    private static final long TARGET_WINDOW_BYTES = 1 << 20;

    /// A call responds after the stretch in which it exceeds this many filter steps.
    private static final long MAX_CALL_STEPS = 64_000_000;

    /// A stretch is abandoned when it exceeds this many filter steps before its last offset.
    private static final long MAX_WINDOW_STEPS = 32_000_000;

    private static final int READ_BYTES = 1 << 20;

    /// What an answer holds, but for its last record.
    private static final long MAX_FOUND_BYTES = 2 << 20;

    private final FetchContext context;
    private final SearchRequest request;
    private final RecordSearchFilter filter;
    private final Partition replica;
    private final PartitionErrors errors;
    private final FetchMemory.Lease memory;
    private final Consumer<SearchResponse> onResponse;
    private final Consumer<ApiError> onRejected;
    private final AtomicBoolean isCancelled = new AtomicBoolean();
    private final List<FoundRecord> matches = new ArrayList<>();

    /// Of the stretch under way, the oldest first.
    private final ArrayDeque<FoundRecord> windowMatches = new ArrayDeque<>();

    /// The offsets of records that were too large for the filter. Each such record is larger than
    /// 20 kB, so the limits on steps also limit this list.
    private final List<Long> skipped = new ArrayList<>();

    private long startOffset;
    private long endOffset;

    /// Everything from here on has been looked at.
    private long beforeOffset;

    private long windowLength = INITIAL_WINDOW_OFFSETS;
    private long windowStart;
    private long windowBytes;
    private long windowSteps;
    private long windowFoundBytes;
    private long windowRecords;
    private long windowOldestMs;

    /// Whether older matches of the current stretch were dropped to bound memory.
    private boolean hasDroppedMatches;

    /// The length with which the current stretch must be restarted; 0 if it is not abandoned.
    private long retryWindowLength;

    private long steps;
    private long foundBytes;
    private long searchedBytes;
    private long searchedRecords;
    private long oldestMs = Long.MAX_VALUE;

    RecordSearchCall(
            FetchContext context,
            SearchRequest request,
            Partition replica,
            PartitionErrors errors,
            FetchMemory.Lease memory,
            Consumer<SearchResponse> onResponse,
            Consumer<ApiError> onRejected) {
        this.context = context;
        this.request = request;
        this.filter = RecordSearchFilter.of(request.getFilter());
        this.replica = replica;
        this.errors = errors;
        this.memory = memory;
        this.onResponse = onResponse;
        this.onRejected = onRejected;
    }

    /// @throws ApiException what is wrong with the request, whoever leads
    static void validate(SearchRequest request) {
        if (request.getMaxRecords() < 0 || request.getMaxValueBytes() < 0) {
            throw new ApiException(ApiError.badField("max", "must be 0 or more"));
        }
        var _ = RecordSearchFilter.of(request.getFilter());
    }

    /// Begins where the log ends now, which a read at the end tells.
    void start() {
        read(replica.status().highWatermark(), true);
    }

    void cancel() {
        isCancelled.set(true);
    }

    /// @param isFirst whether only the log's bounds are wanted
    private void read(long offset, boolean isFirst) {
        var command = new FetchParams(offset, READ_BYTES, OptionalInt.empty(), false);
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
                        context.workers().execute(() -> onOutcome(outcome, offset, isFirst));
                    } catch (RejectedExecutionException full) {
                        release(outcome);
                        onRejected.accept(OverloadErrors.ofWorkers());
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
                // Removed meanwhile: what is before has gone too.
                case FetchOutcome.OffsetOutOfRange range when isFirst ->
                        read(range.highWatermark(), true);
                case FetchOutcome.OffsetOutOfRange range when offset < range.logStartOffset() -> {
                    startOffset = range.logStartOffset();
                    continueAt(Math.min(startOffset, beforeOffset));
                }
                case FetchOutcome.Corrupt corrupt when corrupt.nextOffset().isPresent() ->
                        continueAt(corrupt.nextOffset().getAsLong());
                default -> onRejected.accept(errors.of(outcome));
            }
        } catch (RuntimeException | Error e) {
            onRejected.accept(InternalErrors.logAndConvert("the search", e));
        }
    }

    private void begin(FetchOutcome.Data data) {
        startOffset = data.logStartOffset();
        endOffset = data.highWatermark();
        beforeOffset =
                request.hasBeforeOffset()
                        ? Math.clamp(request.getBeforeOffset(), startOffset, endOffset)
                        : endOffset;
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
                        || isCancelled.get();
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
        return request.hasSinceMs() && oldestMs < request.getSinceMs();
    }

    /// The stretch goes on at an offset, or ends there.
    private void continueAt(long next) {
        if (retryWindowLength > 0 && !isCancelled.get()) {
            windowLength = retryWindowLength;
            startWindow();
            return;
        }
        if (next < beforeOffset && !isCancelled.get()) {
            read(next, false);
            return;
        }
        matches.addAll(windowMatches.reversed());
        foundBytes += windowFoundBytes;
        searchedBytes += windowBytes;
        searchedRecords += windowRecords;
        steps += windowSteps;
        oldestMs = Math.min(oldestMs, windowOldestMs);
        beforeOffset =
                hasDroppedMatches ? windowMatches.getFirst().getRecord().getOffset() : windowStart;
        if (windowBytes >= TARGET_WINDOW_BYTES) {
            windowLength = Math.max(1, windowLength / 2);
        } else if (windowSteps * 4 < MAX_WINDOW_STEPS && windowLength < endOffset - startOffset) {
            windowLength *= 4;
        }
        nextWindow();
    }

    /// @return where the next read goes on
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
        // Nothing came: what is missing was compacted away.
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
            // The others are worth more than an error.
        }
    }

    private void test(Record record) {
        windowRecords++;
        windowOldestMs = Math.min(windowOldestMs, record.timestampMs());
        if (request.hasSinceMs() && record.timestampMs() < request.getSinceMs()) {
            return;
        }
        switch (filter.test(record)) {
            case MATCH -> retain(preview(record));
            case SKIPPED -> skipped.add(record.offset());
            case NO_MATCH -> {}
        }
    }

    /// Adds a match, and drops the oldest ones as long as the others still fill a response.
    private void retain(FoundRecord match) {
        windowMatches.add(match);
        windowFoundBytes += match.getSerializedSize();
        while (windowMatches.size() > maxRecords()
                || windowFoundBytes - windowMatches.getFirst().getSerializedSize()
                        >= MAX_FOUND_BYTES) {
            windowFoundBytes -= windowMatches.removeFirst().getSerializedSize();
            hasDroppedMatches = true;
        }
    }

    private FoundRecord preview(Record record) {
        int requestedBytes = Math.min(request.getMaxValueBytes(), MAX_VALUE_BYTES);
        int maxBytes = requestedBytes == 0 ? DEFAULT_VALUE_BYTES : requestedBytes;
        return RecordProtos.preview(record, maxBytes);
    }

    private int maxRecords() {
        int requested = request.getMaxRecords();
        return requested == 0 ? DEFAULT_RECORDS : Math.min(requested, MAX_RECORDS);
    }

    private void respond() {
        int count = 0;
        for (long bytes = 0;
                count < Math.min(matches.size(), maxRecords()) && bytes < MAX_FOUND_BYTES;
                count++) {
            bytes += matches.get(count).getSerializedSize();
        }
        var records = matches.subList(0, count);
        // Where some are left, the next call begins behind the last one that is given.
        long next =
                count < matches.size() ? records.getLast().getRecord().getOffset() : beforeOffset;
        var response =
                SearchResponse.newBuilder()
                        .addAllRecords(records)
                        .setNextBeforeOffset(next)
                        .setEnded(
                                next <= startOffset
                                        || (next == beforeOffset
                                                && !hasDroppedMatches
                                                && hasPassedSinceTime()))
                        .setSearchedBytes(searchedBytes)
                        .setSearchedRecords(searchedRecords)
                        .setSkippedRecords(
                                skipped.stream().filter(offset -> offset >= next).count())
                        .setLogStartOffset(startOffset)
                        .setHighWatermark(endOffset);
        if (oldestMs != Long.MAX_VALUE) {
            response.setSearchedBackToMs(oldestMs);
        }
        onResponse.accept(response.build());
    }
}
