// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.model.ReadQuery;
import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/// Executes one [ReadQuery] on a local replica: resolves the start offset, optionally waits for
/// records, and decodes them.
///
/// Each step continues on the thread that completed the previous one, except decoding and
/// filtering, which run on a worker.
final class UnaryReadCall implements OpenStreamRegistry.Stream {

    private static final int DEFAULT_RECORDS = 500;
    private static final int MAX_RECORDS = 10_000;
    private static final int MAX_WAIT_MS = 30_000;

    /// The maximum number of fetches in one call that yield no record to return.
    private static final int MAX_SKIPPED_FETCHES = 16;

    private final FetchService service;
    private final RequestContext caller;
    private final ReadQuery query;
    private final FetchMemoryLimiter.Lease memory;
    private final Partition replica;
    private final PartitionErrors errors;
    private final int maxRecords;
    private final int maxBytes;
    private final CompletableFuture<ReadQuery.Result> result = new CompletableFuture<>();

    /// The number of times that the start offset may still be resolved again.
    private final AtomicInteger remainingStartLookups = new AtomicInteger(10);

    private final AtomicInteger skippedFetches = new AtomicInteger();
    private final long waitUntilMs;

    /// Set before the first fetch if the read filters or decodes, and used by one worker at a time.
    private volatile @Nullable RecordSelector selector;

    UnaryReadCall(
            FetchService service,
            RequestContext caller,
            RouteTarget target,
            ReadQuery query,
            FetchMemoryLimiter.Lease memory) {
        this.service = service;
        this.caller = caller;
        this.query = query;
        this.memory = memory;
        replica = service.replica(target);
        errors = target.errors();
        waitUntilMs = Clock.SYSTEM.monotonicMs() + Math.min(query.maxWaitMs(), MAX_WAIT_MS);
        maxRecords =
                query.maxRecords() == 0
                        ? DEFAULT_RECORDS
                        : Math.min(query.maxRecords(), MAX_RECORDS);
        int limitBytes = service.resources.limits(caller).maxReadBytes();
        maxBytes = query.maxBytes() == 0 ? limitBytes : Math.min(query.maxBytes(), limitBytes);
    }

    /// Starts the read. Cancelling the result cancels it.
    CompletableFuture<ReadQuery.Result> start() {
        if (query.filter().isNone() && !query.decodes()) {
            resolveStart();
            return result;
        }
        try {
            workers().execute(this::compileAndResolveStart);
        } catch (RejectedExecutionException full) {
            reject(OverloadErrors.ofWorkers());
        }
        return result;
    }

    private void compileAndResolveStart() {
        if (result.isDone()) {
            return;
        }
        try {
            selector =
                    new RecordSelector(
                            service.compileFilter(caller, query.filter(), result), TimeRange.ALL);
            resolveStart();
        } catch (RuntimeException | Error e) {
            reject(Failures.toError("the read", e));
        }
    }

    private void resolveStart() {
        switch (query.start()) {
            case ReadStartPosition.Lookup(var lookup) -> lookUp(lookup);
            case ReadStartPosition.At(long offset) when offset < 0 -> {
                var status = replica.status();
                reject(errors.outOfRange(offset, status.logStartOffset(), status.highWatermark()));
            }
            case ReadStartPosition.At(long offset) -> fetch(offset, query.maxWaitMs() > 0);
        }
    }

    /// Fails a waiting read because the node is shutting down.
    @Override
    public void stop() {
        reject(StreamErrors.stopping());
    }

    private void lookUp(OffsetQuery lookup) {
        replica.listOffsets(
                lookup,
                errors.requestEpoch(),
                caller.owner(),
                CallScopedReads.untilEnd(result, this::onFound));
    }

    private void onFound(ListOffsetsOutcome outcome) {
        if (outcome instanceof ListOffsetsOutcome.Found found) {
            fetch(found.offset(), query.maxWaitMs() > 0);
        } else {
            reject(errors.of(outcome));
        }
    }

    private void fetch(long offset, boolean wait) {
        var params =
                new FetchParams(offset, maxBytes, errors.requestEpoch(), wait, query.isolation())
                        .forOwner(caller.owner());
        var fetch = replica.fetch(params, outcome -> onOutcome(offset, outcome));
        CallScopedReads.cancelAtEnd(result, fetch);
        if (wait) {
            long waitMs = Math.max(0, waitUntilMs - Clock.SYSTEM.monotonicMs());
            var timer = service.timers.schedule(waitMs, () -> onWaitExpired(fetch, offset));
            service.streams.add(this);
            var _ =
                    result.whenComplete(
                            (_, _) -> {
                                service.streams.remove(this);
                                timer.cancel(false);
                            });
        }
    }

    private void onWaitExpired(PendingFetch fetch, long offset) {
        if (fetch.cancel()) {
            fetch(offset, false);
        }
    }

    private void onOutcome(long offset, FetchOutcome outcome) {
        // The offset found for `earliest` or a timestamp may be deleted before it is read.
        if (outcome instanceof FetchOutcome.OffsetOutOfRange
                && query.start() instanceof ReadStartPosition.Lookup(var lookup)
                && remainingStartLookups.getAndDecrement() > 0) {
            lookUp(lookup);
            return;
        }
        if (!(outcome instanceof FetchOutcome.Data data)) {
            reject(errors.of(outcome));
            return;
        }
        // Mapped batches use no heap, but the records copied from them do.
        int memoryBytes = Math.max(data.slice().memoryBytes(), data.slice().sizeBytes());
        if (!memory.tryAdd(memoryBytes)) {
            data.slice().release();
            memory.await(memoryBytes, () -> fetch(offset, false));
            return;
        }
        var current = selector;
        var selection =
                current == null
                        ? null
                        : new DecodingSelector(current, service.decoders, caller, query.decodes());
        submit(
                offset,
                data,
                new RecordDecoder(
                        offset, maxRecords, maxBytes, selection, !query.filter().isNone()));
    }

    private Executor workers() {
        return service.workers(caller, query.filter(), query.decodes());
    }

    private void submit(long offset, FetchOutcome.Data data, RecordDecoder decoder) {
        try {
            workers().execute(() -> decode(offset, data, decoder));
        } catch (RejectedExecutionException full) {
            data.slice().release();
            reject(OverloadErrors.ofWorkers());
        }
    }

    private void decode(long offset, FetchOutcome.Data data, RecordDecoder decoder) {
        CompletableFuture<?> load = null;
        try {
            if (!result.isDone()) {
                var records = decoder.decode(data, errors);
                load = decoder.loadMissingSchema();
                if (load == null) {
                    service.resources.meters(caller).fetched(data.slice().sizeBytes());
                    respondOrReadOn(offset, records);
                }
            }
        } catch (RuntimeException | Error e) {
            reject(Failures.toError("the read", e));
        }
        if (load == null) {
            data.slice().release();
            return;
        }
        // A cancelled call no longer counts the batches, so it must not wait with them.
        var _ =
                CompletableFuture.anyOf(load, result)
                        .whenComplete(
                                (_, failure) -> {
                                    if (failure == null) {
                                        submit(offset, data, decoder);
                                    } else {
                                        data.slice().release();
                                        result.completeExceptionally(Failures.unwrap(failure));
                                    }
                                });
    }

    private void respondOrReadOn(long offset, ReadQuery.Result records) {
        if (shouldReadOn(offset, records)) {
            memory.release();
            fetch(records.nextOffset(), Clock.SYSTEM.monotonicMs() < waitUntilMs);
        } else {
            result.complete(records);
        }
    }

    /// Returns whether a fetch has only passed offsets without records, and a record may follow.
    private boolean shouldReadOn(long offset, ReadQuery.Result read) {
        return read.records().isEmpty()
                && read.nextOffset() > offset
                && (selector == null || !selector.isExhausted())
                && !result.isDone()
                && skippedFetches.incrementAndGet() < MAX_SKIPPED_FETCHES;
    }

    private void reject(ApiError error) {
        result.completeExceptionally(new ApiException(error));
    }
}
