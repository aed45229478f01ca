// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.FoundRecord;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.Defects;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.fetch.RecordFilter;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.Overload;
import dev.weir.broker.net.RecordMessages;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;
import dev.weir.replica.FetchCommand;
import dev.weir.replica.FetchOutcome;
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
/// The work is bounded in [RecordFilter] steps. A stretch that turns out too expensive is abandoned
/// and replaced by one of at most half its length. Of a stretch's matches, only the newest that fit
/// into a response are retained.
///
/// **Threading:** reads and decodes on workers, one after the other.
final class SearchCall {

    private static final int RECORDS = 50;
    private static final int RECORDS_MAX = 1_000;
    private static final int VALUE_BYTES = 2_000;
    private static final int VALUE_BYTES_MAX = 1 << 20;

    /// Offsets of the first stretch.
    private static final long STRETCH = 64;

    /// What one call looks through, about.
    private static final long SEARCHED_BYTES_MAX = 8 << 20;

    /// A stretch of this size is not made longer.
    private static final long STRETCH_BYTES = 1 << 20;

    /// A call responds after the stretch in which it exceeds this many filter steps.
    private static final long CALL_STEPS_MAX = 64_000_000;

    /// A stretch is abandoned when it exceeds this many filter steps before its last offset.
    private static final long STRETCH_STEPS_MAX = 32_000_000;

    private static final int READ_BYTES = 1 << 20;

    /// What an answer holds, but for its last record.
    private static final long FOUND_BYTES_MAX = 2 << 20;

    private final FetchContext context;
    private final SearchRequest request;
    private final RecordFilter filter;
    private final Partition replica;
    private final PartitionErrors errors;
    private final FetchMemory.Lease memory;
    private final Consumer<SearchResponse> onAnswer;
    private final Consumer<ApiError> onRefused;
    private final AtomicBoolean isCancelled = new AtomicBoolean();
    private final List<FoundRecord> found = new ArrayList<>();

    /// Of the stretch under way, the oldest first.
    private final ArrayDeque<FoundRecord> inStretch = new ArrayDeque<>();

    /// The offsets of records that were too large for the filter. Each such record is larger than
    /// 20 kB, so the limits on steps also limit this list.
    private final List<Long> skipped = new ArrayList<>();

    private long startOffset;
    private long endOffset;

    /// Everything from here on has been looked at.
    private long before;

    private long stretch = STRETCH;
    private long stretchStart;
    private long stretchBytes;
    private long stretchSteps;
    private long stretchFoundBytes;
    private long stretchRecords;
    private long stretchOldestMs;

    /// Whether older matches of the current stretch were dropped to bound memory.
    private boolean hasDroppedMatches;

    /// The length with which the current stretch must be restarted; 0 if it is not abandoned.
    private long shorterStretch;

    private long steps;
    private long foundBytes;
    private long searchedBytes;
    private long searchedRecords;
    private long oldestMs = Long.MAX_VALUE;

    SearchCall(
            FetchContext context,
            SearchRequest request,
            Partition replica,
            PartitionErrors errors,
            FetchMemory.Lease memory,
            Consumer<SearchResponse> onAnswer,
            Consumer<ApiError> onRefused) {
        this.context = context;
        this.request = request;
        this.filter = RecordFilter.of(request.getFilter());
        this.replica = replica;
        this.errors = errors;
        this.memory = memory;
        this.onAnswer = onAnswer;
        this.onRefused = onRefused;
    }

    /// @throws ApiException what is wrong with the request, whoever leads
    static void check(SearchRequest request) {
        if (request.getMaxRecords() < 0 || request.getMaxValueBytes() < 0) {
            throw new ApiException(ApiError.badField("max", "must be 0 or more"));
        }
        var _ = RecordFilter.of(request.getFilter());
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
        var command = new FetchCommand(offset, READ_BYTES, OptionalInt.empty(), false);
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
                        context.workers().execute(() -> on(outcome, offset, isFirst));
                    } catch (RejectedExecutionException full) {
                        release(outcome);
                        onRefused.accept(Overload.ofWorkers());
                    }
                });
    }

    private static void release(FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Data data) {
            data.slice().release();
        }
    }

    private void on(FetchOutcome outcome, long offset, boolean isFirst) {
        try {
            switch (outcome) {
                case FetchOutcome.Data data when isFirst -> {
                    data.slice().release();
                    begin(data);
                }
                case FetchOutcome.Data data -> {
                    long next;
                    try {
                        next = take(data, offset);
                    } finally {
                        data.slice().release();
                    }
                    onward(next);
                }
                // Removed meanwhile: what is before has gone too.
                case FetchOutcome.OffsetOutOfRange range when isFirst ->
                        read(range.highWatermark(), true);
                case FetchOutcome.OffsetOutOfRange range when offset < range.logStartOffset() -> {
                    startOffset = range.logStartOffset();
                    onward(Math.min(startOffset, before));
                }
                case FetchOutcome.Corrupt corrupt when corrupt.nextOffset().isPresent() ->
                        onward(corrupt.nextOffset().getAsLong());
                default -> onRefused.accept(errors.of(outcome));
            }
        } catch (RuntimeException | Error e) {
            onRefused.accept(Defects.answer("the search", e));
        }
    }

    private void begin(FetchOutcome.Data data) {
        startOffset = data.logStartOffset();
        endOffset = data.highWatermark();
        before =
                request.hasBeforeOffset()
                        ? Math.clamp(request.getBeforeOffset(), startOffset, endOffset)
                        : endOffset;
        nextStretch();
    }

    private void nextStretch() {
        boolean isEnough =
                found.size() >= recordsMax()
                        || foundBytes >= FOUND_BYTES_MAX
                        || searchedBytes >= SEARCHED_BYTES_MAX
                        || steps >= CALL_STEPS_MAX
                        || before <= startOffset
                        || isOldEnough()
                        || isCancelled.get();
        if (isEnough) {
            answer();
            return;
        }
        startStretch();
    }

    private void startStretch() {
        stretchStart = Math.max(startOffset, before - stretch);
        stretchBytes = 0;
        stretchSteps = 0;
        stretchFoundBytes = 0;
        stretchRecords = 0;
        stretchOldestMs = Long.MAX_VALUE;
        hasDroppedMatches = false;
        shorterStretch = 0;
        skipped.removeIf(offset -> offset < before);
        inStretch.clear();
        read(stretchStart, false);
    }

    private boolean isOldEnough() {
        return request.hasSinceMs() && oldestMs < request.getSinceMs();
    }

    /// The stretch goes on at an offset, or ends there.
    private void onward(long next) {
        if (shorterStretch > 0 && !isCancelled.get()) {
            stretch = shorterStretch;
            startStretch();
            return;
        }
        if (next < before && !isCancelled.get()) {
            read(next, false);
            return;
        }
        found.addAll(inStretch.reversed());
        foundBytes += stretchFoundBytes;
        searchedBytes += stretchBytes;
        searchedRecords += stretchRecords;
        steps += stretchSteps;
        oldestMs = Math.min(oldestMs, stretchOldestMs);
        before = hasDroppedMatches ? inStretch.getFirst().getRecord().getOffset() : stretchStart;
        if (stretchBytes >= STRETCH_BYTES) {
            stretch = Math.max(1, stretch / 2);
        } else if (stretchSteps * 4 < STRETCH_STEPS_MAX && stretch < endOffset - startOffset) {
            stretch *= 4;
        }
        nextStretch();
    }

    /// @return where the next read goes on
    private long take(FetchOutcome.Data data, long from) {
        long next = from;
        for (var batch : RecordBatches.in(data.slice().buffer())) {
            if (batch.baseOffset() >= before || shorterStretch > 0) {
                return before;
            }
            stretchBytes += batch.sizeBytes();
            next = Math.max(next, batch.nextOffset());
            if (!batch.isControl() && batch.nextOffset() > from) {
                take(batch, from);
            }
        }
        // Nothing came: what is missing was compacted away.
        return next == from ? before : next;
    }

    private void take(RecordBatch batch, long from) {
        try (var reader = RecordReader.open(batch)) {
            while (reader.hasNext()) {
                var record = reader.next();
                if (record.offset() < from || record.offset() >= before) {
                    continue;
                }
                stretchSteps += filter.steps(record);
                long remaining = before - record.offset() - 1;
                if (stretchSteps > STRETCH_STEPS_MAX && remaining > 0) {
                    shorterStretch = Math.clamp(record.offset() - stretchStart, 1, remaining);
                    return;
                }
                test(record);
            }
        } catch (RecordFormatException damaged) {
            // The others are worth more than an error.
        }
    }

    private void test(Record record) {
        stretchRecords++;
        stretchOldestMs = Math.min(stretchOldestMs, record.timestampMs());
        if (request.hasSinceMs() && record.timestampMs() < request.getSinceMs()) {
            return;
        }
        switch (filter.test(record)) {
            case MATCH -> retain(found(record));
            case SKIPPED -> skipped.add(record.offset());
            case NO_MATCH -> {}
        }
    }

    /// Adds a match, and drops the oldest ones as long as the others still fill a response.
    private void retain(FoundRecord match) {
        inStretch.add(match);
        stretchFoundBytes += match.getSerializedSize();
        while (inStretch.size() > recordsMax()
                || stretchFoundBytes - inStretch.getFirst().getSerializedSize()
                        >= FOUND_BYTES_MAX) {
            stretchFoundBytes -= inStretch.removeFirst().getSerializedSize();
            hasDroppedMatches = true;
        }
    }

    private FoundRecord found(Record record) {
        int most = Math.min(request.getMaxValueBytes(), VALUE_BYTES_MAX);
        int bytesMax = most == 0 ? VALUE_BYTES : most;
        return RecordMessages.preview(record, bytesMax);
    }

    private int recordsMax() {
        int wanted = request.getMaxRecords();
        return wanted == 0 ? RECORDS : Math.min(wanted, RECORDS_MAX);
    }

    private void answer() {
        int count = 0;
        for (long bytes = 0;
                count < Math.min(found.size(), recordsMax()) && bytes < FOUND_BYTES_MAX;
                count++) {
            bytes += found.get(count).getSerializedSize();
        }
        var records = found.subList(0, count);
        // Where some are left, the next call begins behind the last one that is given.
        long next = count < found.size() ? records.getLast().getRecord().getOffset() : before;
        var response =
                SearchResponse.newBuilder()
                        .addAllRecords(records)
                        .setNextBeforeOffset(next)
                        .setEnded(
                                next <= startOffset
                                        || (next == before && !hasDroppedMatches && isOldEnough()))
                        .setSearchedBytes(searchedBytes)
                        .setSearchedRecords(searchedRecords)
                        .setSkippedRecords(
                                skipped.stream().filter(offset -> offset >= next).count())
                        .setLogStartOffset(startOffset)
                        .setHighWatermark(endOffset);
        if (oldestMs != Long.MAX_VALUE) {
            response.setSearchedBackToMs(oldestMs);
        }
        onAnswer.accept(response.build());
    }
}
