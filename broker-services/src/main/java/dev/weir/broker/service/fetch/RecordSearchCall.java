// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.broker.service.fetch.model.SearchQuery;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.core.fetch.OffsetQuery;

import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/// Executes one [SearchQuery] on a local replica. It determines the range of offsets, and then
/// makes the reads that a [SearchScan] requests.
///
/// Reads are issued one at a time. The filter is compiled and applied on worker threads.
final class RecordSearchCall {

    private static final int READ_BYTES = 1 << 20;

    /// The matches that a search may hold between two reads without counting them.
    private static final int MAX_UNCOUNTED_BYTES = 128 << 10;

    private final FetchService service;
    private final RequestContext caller;
    private final Executor workers;
    private final SearchQuery query;
    private final Partition replica;
    private final PartitionErrors errors;
    private final FetchMemoryLimiter.Lease memory;
    private final CompletableFuture<SearchQuery.Result> result = new CompletableFuture<>();

    RecordSearchCall(
            FetchService service,
            RequestContext caller,
            RouteTarget target,
            SearchQuery query,
            FetchMemoryLimiter.Lease memory) {
        this.service = service;
        this.caller = caller;
        this.workers = service.workers(caller, query.filter(), query.decodes());
        this.query = query;
        this.replica = service.replica(target);
        this.errors = target.errors();
        this.memory = memory;
    }

    /// Starts the search. Cancelling the result stops it.
    CompletableFuture<SearchQuery.Result> start() {
        if (query.times().sinceMs() > 0) {
            var lookup = new OffsetQuery.ForTimestamp(query.times().sinceMs(), query.isolation());
            replica.listOffsets(
                    lookup,
                    OptionalInt.empty(),
                    caller.owner(),
                    CallScopedReads.untilEnd(result, this::onTimeLookup));
        } else {
            readBounds(replica.status().highWatermark(), query.fromOffset());
        }
        return result;
    }

    /// All records before the offset of a timestamp are older, however the timestamps are ordered.
    /// The lookup only saves work, so the search continues if it fails.
    private void onTimeLookup(ListOffsetsOutcome outcome) {
        long firstOffset = outcome instanceof ListOffsetsOutcome.Found found ? found.offset() : 0;
        readBounds(replica.status().highWatermark(), Math.max(firstOffset, query.fromOffset()));
    }

    /// Reads at the high watermark, which returns the log's current bounds.
    private void readBounds(long highWatermark, long fromOffset) {
        read(
                highWatermark,
                0,
                outcome -> {
                    switch (outcome) {
                        case FetchOutcome.Data data ->
                                proceed(newScan(ReadBounds.of(data), fromOffset));
                        case FetchOutcome.OffsetOutOfRange range ->
                                readBounds(range.highWatermark(), fromOffset);
                        default -> reject(errors.of(outcome));
                    }
                });
    }

    private SearchScan newScan(ReadBounds bounds, long requestedFromOffset) {
        var page = new SearchPage(query, bounds);
        var selector =
                new RecordSelector(
                        service.compileFilter(caller, query.filter(), result), query.times());
        var selection = new DecodingSelector(selector, service.decoders, caller, query.decodes());
        long endOffset =
                query.isolation().endOffset(bounds.highWatermark(), bounds.lastStableOffset());
        long fromOffset = Math.max(requestedFromOffset, bounds.logStartOffset());
        long beforeOffset =
                Math.max(Math.min(query.beforeOffset(), endOffset), bounds.logStartOffset());
        return query.isOldestFirst()
                ? new ForwardSearchScan(page, selection, fromOffset, beforeOffset)
                : new BackwardSearchScan(page, selection, fromOffset, beforeOffset);
    }

    private void proceed(SearchScan scan) {
        var lookups = scan.selection.lookups();
        if (lookups.hasMissing()) {
            countMatches(scan.page.retainedBytes());
            var _ =
                    CompletableFuture.anyOf(lookups.loadMissing(), result)
                            .thenRun(() -> proceed(scan))
                            .exceptionally(
                                    failure -> {
                                        result.completeExceptionally(Failures.unwrap(failure));
                                        return null;
                                    });
        } else if (scan.advance()) {
            read(scan.position, scan.page.retainedBytes(), outcome -> onRead(scan, outcome));
        } else {
            result.complete(scan.result());
        }
    }

    /// Counts the matches in place of the batches, while the search waits for a schema.
    private void countMatches(long matchBytes) {
        memory.release();
        if (matchBytes > MAX_UNCOUNTED_BYTES && !memory.tryAdd(matchBytes)) {
            throw new ApiException(OverloadErrors.ofMatches(matchBytes));
        }
    }

    private void onRead(SearchScan scan, FetchOutcome outcome) {
        switch (outcome) {
            case FetchOutcome.Data data -> scan.scan(data.slice().buffer());
            case FetchOutcome.OffsetOutOfRange range when scan.position < range.logStartOffset() ->
                    scan.skipDeleted(range.logStartOffset());
            case FetchOutcome.Corrupt corrupt when corrupt.nextOffset().isPresent() ->
                    scan.skipCorrupt(corrupt.nextOffset().getAsLong());
            default -> throw new ApiException(errors.of(outcome));
        }
        proceed(scan);
    }

    /// Reads from `offset`, and passes the outcome to `handler` on a worker.
    ///
    /// @param matchBytes the size of the matches so far. If it is large, the search fails instead
    ///   of waiting for memory, because it would hold them while it waits
    private void read(long offset, long matchBytes, Consumer<FetchOutcome> handler) {
        var params =
                new FetchParams(offset, READ_BYTES, OptionalInt.empty(), false, query.isolation())
                        .forOwner(caller.owner());
        var fetch =
                replica.fetch(
                        params,
                        outcome -> {
                            int memoryBytes =
                                    outcome instanceof FetchOutcome.Data data
                                            ? data.slice().memoryBytes()
                                            : 0;
                            memory.release();
                            long countedBytes = matchBytes > MAX_UNCOUNTED_BYTES ? matchBytes : 0;
                            if (!memory.tryAdd(memoryBytes + countedBytes)) {
                                release(outcome);
                                if (countedBytes > 0) {
                                    reject(OverloadErrors.ofMatches(matchBytes));
                                } else {
                                    memory.await(
                                            memoryBytes, () -> read(offset, matchBytes, handler));
                                }
                                return;
                            }
                            try {
                                workers.execute(() -> handle(outcome, handler));
                            } catch (RejectedExecutionException full) {
                                release(outcome);
                                reject(OverloadErrors.ofWorkers());
                            }
                        });
        CallScopedReads.cancelAtEnd(result, fetch);
    }

    private void handle(FetchOutcome outcome, Consumer<FetchOutcome> handler) {
        try {
            if (!result.isDone()) {
                handler.accept(outcome);
            }
        } catch (RuntimeException | Error e) {
            reject(Failures.toError("the search", e));
        } finally {
            release(outcome);
        }
    }

    private static void release(FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Data data) {
            data.slice().release();
        }
    }

    private void reject(ApiError error) {
        result.completeExceptionally(new ApiException(error));
    }
}
