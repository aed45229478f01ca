// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.InternalErrors;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.grpc.GrpcReadDependencies;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.limits.OverloadErrors;
import dev.weir.broker.routing.ReadStartPosition;
import dev.weir.broker.routing.wire.StartPositionProtos;
import dev.weir.broker.security.RequestContext;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.PendingFetch;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// Executes one unary `Read` request on a local replica: resolves the start offset, optionally
/// waits for records, and responds with decoded records.
///
/// Each step continues on the thread that completed the previous one, except decoding, which runs
/// on a worker.
final class UnaryReadCall implements OpenStreamRegistry.Stream {

    private static final int DEFAULT_RECORDS = 500;
    private static final int MAX_RECORDS = 10_000;
    private static final int MAX_WAIT_MS = 30_000;

    private final GrpcReadDependencies context;
    private final RequestContext caller;
    private final ReadRequest request;
    private final FetchMemoryLimiter.Lease memory;
    private final Consumer<ReadResponse> onResponse;
    private final Partition replica;
    private final OptionalInt leaderEpoch;
    private final PartitionErrors errors;
    private final Consumer<ApiError> onRejected;
    private final AtomicBoolean isCompleted = new AtomicBoolean();
    private volatile @Nullable PendingFetch pendingFetch;
    private volatile @Nullable Future<?> timer;

    /// The number of times that the start offset may still be resolved again.
    private final AtomicInteger remainingStartLookups = new AtomicInteger(10);

    /// The replica to read from and the callbacks for the outcome.
    ///
    /// @param memory accounts for the batches; closed by the caller
    /// @param onResponse called on success
    /// @param onRejected called on failure
    record CallContext(
            Partition replica,
            PartitionErrors errors,
            FetchMemoryLimiter.Lease memory,
            Consumer<ReadResponse> onResponse,
            Consumer<ApiError> onRejected) {}

    UnaryReadCall(
            GrpcReadDependencies context,
            RequestContext caller,
            ReadRequest request,
            CallContext callContext) {
        this.caller = caller;
        this.context = context;
        this.request = request;
        this.memory = callContext.memory;
        this.onResponse = callContext.onResponse;
        this.leaderEpoch = callContext.errors.requestEpoch();
        this.errors = callContext.errors;
        this.replica = callContext.replica;
        this.onRejected = callContext.onRejected;
    }

    /// Validates the parts of the request that do not depend on the leader.
    ///
    /// @throws ApiException `INVALID_REQUEST` if a limit is negative
    static void validate(ReadRequest request) {
        requireNonNegative("max_records", request.getMaxRecords());
        requireNonNegative("max_bytes", request.getMaxBytes());
        requireNonNegative("max_wait_ms", request.getMaxWaitMs());
    }

    /// Starts the read.
    ///
    /// @throws ApiException if the start position is missing or negative
    void start() {
        switch (StartPositionProtos.fromProto("start", request.getStart())) {
            case ReadStartPosition.Lookup(var query) ->
                    replica.listOffsets(query, leaderEpoch, this::onFound);
            case ReadStartPosition.At(long offset) when offset < 0 -> {
                var status = replica.status();
                throw new ApiException(
                        errors.outOfRange(offset, status.logStartOffset(), status.highWatermark()));
            }
            case ReadStartPosition.At(long offset) -> fetch(offset, request.getMaxWaitMs() > 0);
        }
    }

    /// Cancels the read without responding.
    void cancel() {
        isCompleted.set(true);
        context.streams().remove(this);
        cancelPendingFetch();
    }

    /// Fails a waiting read because the node is shutting down.
    @Override
    public void stop() {
        cancelPendingFetch();
        reject(StreamErrors.stopping());
    }

    private void onFound(ListOffsetsOutcome outcome) {
        if (outcome instanceof ListOffsetsOutcome.Found found) {
            fetch(found.offset(), request.getMaxWaitMs() > 0);
        } else {
            reject(errors.of(outcome));
        }
    }

    private void fetch(long offset, boolean wait) {
        var command = new FetchParams(offset, maxBytes(), leaderEpoch, wait);
        var fetch = replica.fetch(command, outcome -> onOutcome(offset, outcome));
        if (wait) {
            pendingFetch = fetch;
            long waitMs = Math.min(request.getMaxWaitMs(), MAX_WAIT_MS);
            timer = context.timers().schedule(waitMs, () -> onWaitExpired(offset));
            context.streams().add(this);
            if (isCompleted.get()) {
                context.streams().remove(this);
                cancelPendingFetch();
            }
        }
    }

    private void onWaitExpired(long offset) {
        var fetch = pendingFetch;
        if (fetch != null && fetch.cancel()) {
            fetch(offset, false);
        }
    }

    private void onOutcome(long offset, FetchOutcome outcome) {
        var waitTimer = timer;
        if (waitTimer != null) {
            waitTimer.cancel(false);
        }
        if (outcome instanceof FetchOutcome.OffsetOutOfRange && retryStartLookup()) {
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
        try {
            context.workers().execute(() -> decode(offset, data));
        } catch (RejectedExecutionException full) {
            data.slice().release();
            reject(OverloadErrors.ofWorkers());
        }
    }

    /// Resolves the start again, because the offset found for `earliest` or a timestamp may be
    /// deleted before it is read. Returns whether a lookup was started.
    private boolean retryStartLookup() {
        if (StartPositionProtos.fromProto("start", request.getStart())
                        instanceof ReadStartPosition.Lookup(var query)
                && remainingStartLookups.getAndDecrement() > 0) {
            replica.listOffsets(query, leaderEpoch, this::onFound);
            return true;
        }
        return false;
    }

    private void decode(long offset, FetchOutcome.Data data) {
        try {
            var limits = new DecodedRecords.Limits(maxRecords(), maxBytes());
            var records = DecodedRecords.decode(data.slice(), offset, limits, errors);
            context.meters(caller).fetched(data.slice().sizeBytes());
            if (isCompleted.compareAndSet(false, true)) {
                context.streams().remove(this);
                onResponse.accept(
                        ReadResponse.newBuilder()
                                .addAllRecords(records.records())
                                .setNextOffset(records.nextOffset())
                                .setHighWatermark(data.highWatermark())
                                .setLogStartOffset(data.logStartOffset())
                                .setLeaderEpoch(data.leaderEpoch())
                                .build());
            }
        } catch (ApiException e) {
            reject(e.error());
        } catch (RuntimeException | Error e) {
            reject(InternalErrors.logAndConvert("the read", e));
        } finally {
            data.slice().release();
        }
    }

    private void reject(ApiError error) {
        if (isCompleted.compareAndSet(false, true)) {
            context.streams().remove(this);
            onRejected.accept(error);
        }
    }

    private void cancelPendingFetch() {
        var fetch = pendingFetch;
        if (fetch != null) {
            fetch.cancel();
        }
        var waitTimer = timer;
        if (waitTimer != null) {
            waitTimer.cancel(false);
        }
    }

    private int maxRecords() {
        int requested = request.getMaxRecords();
        return requested == 0 ? DEFAULT_RECORDS : Math.min(requested, MAX_RECORDS);
    }

    private int maxBytes() {
        int requested = request.getMaxBytes();
        int max = context.limits(caller).maxReadBytes();
        return requested == 0 ? max : Math.min(requested, max);
    }

    private static void requireNonNegative(String field, int value) {
        if (value < 0) {
            throw new ApiException(ApiError.badField(field, "must be 0 or more, not " + value));
        }
    }
}
