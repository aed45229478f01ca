// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.Defects;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.error.StreamEnds;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.limits.Overload;
import dev.weir.broker.routing.Positions;
import dev.weir.broker.routing.ReadStart;
import dev.weir.replica.FetchCommand;
import dev.weir.replica.FetchOutcome;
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

/// One unary read: finds the start, waits for a record if asked to, decodes, answers once.
///
/// **Threading:** continues on whatever thread answers; decodes on a worker.
final class ReadCall implements OpenStreams.Stream {

    private static final int DEFAULT_RECORDS = 500;
    private static final int RECORDS_MAX = 10_000;
    private static final int WAIT_MS_MAX = 30_000;

    private final FetchContext context;
    private final ReadRequest request;
    private final FetchMemory.Lease memory;
    private final Consumer<ReadResponse> onAnswer;
    private final Partition replica;
    private final OptionalInt leaderEpoch;
    private final PartitionErrors errors;
    private final Consumer<ApiError> onRefused;
    private final AtomicBoolean answered = new AtomicBoolean();
    private volatile @Nullable PendingFetch parked;
    private volatile @Nullable Future<?> timer;

    /// How often a start may be looked for again.
    private final AtomicInteger startsLeft = new AtomicInteger(10);

    /// Where a read goes, and what becomes of it.
    ///
    /// @param replica is asked
    /// @param memory counts the batches; closed by the caller
    /// @param onAnswer told the records
    /// @param onRefused told why there are none, instead
    record Place(
            Partition replica,
            PartitionErrors errors,
            FetchMemory.Lease memory,
            Consumer<ReadResponse> onAnswer,
            Consumer<ApiError> onRefused) {}

    ReadCall(FetchContext context, ReadRequest request, Place place) {
        this.context = context;
        this.request = request;
        this.memory = place.memory;
        this.onAnswer = place.onAnswer;
        this.leaderEpoch = place.errors.requestEpoch();
        this.errors = place.errors;
        this.replica = place.replica;
        this.onRefused = place.onRefused;
    }

    /// @throws ApiException what is wrong with the request, whoever leads
    static void check(ReadRequest request) {
        notNegative("max_records", request.getMaxRecords());
        notNegative("max_bytes", request.getMaxBytes());
        notNegative("max_wait_ms", request.getMaxWaitMs());
    }

    /// @throws ApiException what is wrong with the start position
    void start() {
        switch (Positions.start("start", request.getStart())) {
            case ReadStart.Found(var question) ->
                    replica.listOffsets(question, leaderEpoch, this::onFound);
            case ReadStart.At(long offset) when offset < 0 -> {
                var status = replica.status();
                throw new ApiException(
                        errors.outOfRange(offset, status.logStartOffset(), status.highWatermark()));
            }
            case ReadStart.At(long offset) -> fetch(offset, request.getMaxWaitMs() > 0);
        }
    }

    /// The caller went away.
    void cancel() {
        answered.set(true);
        context.streams().remove(this);
        withdraw();
    }

    /// The node stops: a waiting read ends now.
    @Override
    public void stop() {
        withdraw();
        refuse(StreamEnds.stopping());
    }

    private void onFound(ListOffsetsOutcome outcome) {
        if (outcome instanceof ListOffsetsOutcome.Found found) {
            fetch(found.offset(), request.getMaxWaitMs() > 0);
        } else {
            refuse(errors.of(outcome));
        }
    }

    private void fetch(long offset, boolean wait) {
        var command = new FetchCommand(offset, bytesMax(), leaderEpoch, wait);
        var fetch = replica.fetch(command, outcome -> onOutcome(offset, outcome));
        if (wait) {
            parked = fetch;
            long waitMs = Math.min(request.getMaxWaitMs(), WAIT_MS_MAX);
            timer = context.timers().after(waitMs, () -> onWaitOver(offset));
            context.streams().add(this);
            if (answered.get()) {
                context.streams().remove(this);
                withdraw();
            }
        }
    }

    private void onWaitOver(long offset) {
        var fetch = parked;
        if (fetch != null && fetch.cancel()) {
            fetch(offset, false);
        }
    }

    private void onOutcome(long offset, FetchOutcome outcome) {
        var waiting = timer;
        if (waiting != null) {
            waiting.cancel(false);
        }
        if (outcome instanceof FetchOutcome.OffsetOutOfRange && findsAnotherStart()) {
            return;
        }
        if (!(outcome instanceof FetchOutcome.Data data)) {
            refuse(errors.of(outcome));
            return;
        }
        // Mapped batches take no memory, but the records that are copied from them do.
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
            refuse(Overload.ofWorkers());
        }
    }

    /// What was found for `earliest` or for a time may be removed before it is read.
    private boolean findsAnotherStart() {
        if (Positions.start("start", request.getStart()) instanceof ReadStart.Found(var question)
                && startsLeft.getAndDecrement() > 0) {
            replica.listOffsets(question, leaderEpoch, this::onFound);
            return true;
        }
        return false;
    }

    private void decode(long offset, FetchOutcome.Data data) {
        try {
            var limits = new StoredRecords.Limits(recordsMax(), bytesMax());
            var records = StoredRecords.decode(data.slice(), offset, limits, errors);
            context.meters().fetched(data.slice().sizeBytes());
            if (answered.compareAndSet(false, true)) {
                context.streams().remove(this);
                onAnswer.accept(
                        ReadResponse.newBuilder()
                                .addAllRecords(records.records())
                                .setNextOffset(records.nextOffset())
                                .setHighWatermark(data.highWatermark())
                                .setLogStartOffset(data.logStartOffset())
                                .setLeaderEpoch(data.leaderEpoch())
                                .build());
            }
        } catch (ApiException e) {
            refuse(e.error());
        } catch (RuntimeException | Error e) {
            refuse(Defects.answer("the read", e));
        } finally {
            data.slice().release();
        }
    }

    private void refuse(ApiError error) {
        if (answered.compareAndSet(false, true)) {
            context.streams().remove(this);
            onRefused.accept(error);
        }
    }

    private void withdraw() {
        var fetch = parked;
        if (fetch != null) {
            fetch.cancel();
        }
        var waiting = timer;
        if (waiting != null) {
            waiting.cancel(false);
        }
    }

    private int recordsMax() {
        int wanted = request.getMaxRecords();
        return wanted == 0 ? DEFAULT_RECORDS : Math.min(wanted, RECORDS_MAX);
    }

    private int bytesMax() {
        int wanted = request.getMaxBytes();
        int most = context.limits().readBytesMax();
        return wanted == 0 ? most : Math.min(wanted, most);
    }

    private static void notNegative(String field, int value) {
        if (value < 0) {
            throw new ApiException(ApiError.badField(field, "must be 0 or more, not " + value));
        }
    }
}
