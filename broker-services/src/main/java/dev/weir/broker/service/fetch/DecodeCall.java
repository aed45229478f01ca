// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.record.Record;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/// Executes one `Decode` request, which converts records that a client has sent to JSON.
///
/// The call alternates between decoding on a worker and loading a missing schema. It responds with
/// the results so far when they reach a limit on size or work. It holds the client's records, so it
/// fails instead of waiting if they do not fit into the caller's memory.
final class DecodeCall {

    /// The size limit of a response with more than one result.
    private static final int MAX_RESPONSE_BYTES = 2 << 20;

    /// The approximate heap of the objects for one record or header.
    private static final int OBJECT_BYTES = 256;

    private final SchemaDecoder decoder;
    private final DecodeScope scope;
    private final Executor workers;
    private final FetchMemoryLimiter.Lease memory;
    private final long requestBytes;

    /// Cleared at the end, because the task of a cancelled call stays in the workers' queue.
    private final Queue<Record> remaining;

    private final Queue<DecodedParts> decoded = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<List<DecodedParts>> result = new CompletableFuture<>();
    private long responseBytes;
    private long steps;

    /// @throws ApiException `NODE_OVERLOADED` if the records do not fit into `memory`
    DecodeCall(
            List<Record> records,
            SchemaDecoder decoder,
            DecodeScope scope,
            Executor workers,
            FetchMemoryLimiter.Lease memory) {
        this.decoder = decoder;
        this.scope = scope;
        this.workers = workers;
        this.memory = memory;
        this.remaining = new ConcurrentLinkedQueue<>(records);
        this.requestBytes = records.stream().mapToLong(DecodeCall::memoryBytes).sum();
        reserveMemory();
    }

    private static long memoryBytes(Record record) {
        return RecordCopies.sizeOf(record) + OBJECT_BYTES * (1L + record.headers().size());
    }

    /// Starts the call. Cancelling the result stops it.
    CompletableFuture<List<DecodedParts>> start() {
        var _ =
                result.whenComplete(
                        (_, _) -> {
                            remaining.clear();
                            decoded.clear();
                        });
        continueAfter(CompletableFuture.completedFuture(true));
        return result;
    }

    private void continueAfter(CompletableFuture<?> event) {
        var _ =
                event.thenRunAsync(this::proceed, workers)
                        .exceptionally(
                                failure -> {
                                    result.completeExceptionally(failure);
                                    return null;
                                });
    }

    private void proceed() {
        decodeReadyRecords();
        reserveMemory();
        if (decoder.lookups().hasMissing()) {
            continueAfter(decoder.lookups().loadMissing());
        } else {
            result.complete(List.copyOf(decoded));
        }
    }

    private void decodeReadyRecords() {
        while (steps < RecordSelector.MAX_REQUEST_STEPS) {
            var record = remaining.peek();
            if (record == null || !decoder.isReady(record, scope)) {
                return;
            }
            var parts = decoder.decode(record, scope);
            long sizeBytes = parts.sizeBytes();
            if (!decoded.isEmpty() && responseBytes + sizeBytes > MAX_RESPONSE_BYTES) {
                return;
            }
            remaining.poll();
            decoded.add(parts);
            responseBytes += sizeBytes;
            steps += decoder.takeSteps();
        }
    }

    private void reserveMemory() {
        long neededBytes = requestBytes + responseBytes;
        memory.release();
        if (!memory.tryAdd(neededBytes)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "decoding needs %d bytes of fetch memory, which are not available; retry"
                                    .formatted(neededBytes)));
        }
    }
}
