// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.api.v1.RecordSet;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.grpc.produce.ProtoRecordBatchEncoder.EncodedBatch;
import dev.weir.broker.service.produce.ProduceBatchListener;
import dev.weir.broker.service.produce.validation.InvalidRecordErrors;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;

/// Collects the per-partition results of one gRPC produce request whose records were split into
/// several batches, and reports a single outcome once all batches have completed.
///
/// Thread-safe.
final class ReceiptCollector {

    /// The result of one batch.
    private sealed interface Outcome {

        record Stored(Receipt receipt) implements Outcome {}

        record Rejected(ApiError error) implements Outcome {}

        record Discarded() implements Outcome {}
    }

    private final UUID topicId;
    private final int recordCount;
    private final boolean isAtLeastOnce;
    private final List<EncodedBatch> batches;
    private final ProduceCall call;
    private final @Nullable Outcome[] outcomes;
    private int remaining;

    /// Creates a collector. It does not retain `records`.
    ReceiptCollector(
            UUID topicId, RecordSet records, List<EncodedBatch> batches, ProduceCall call) {
        this.topicId = topicId;
        this.recordCount = records.getRecordsCount();
        this.isAtLeastOnce = !records.hasSequence();
        this.batches = batches;
        this.call = call;
        this.outcomes = new Outcome[batches.size()];
        this.remaining = batches.size();
    }

    /// Returns the listener for the batch at `index`.
    ProduceBatchListener listener(int index) {
        return new ProduceBatchListener() {
            @Override
            public void onStored(dev.weir.replica.core.produce.ProduceReceipt receipt) {
                int partition = batches.get(index).partition();
                onOutcome(
                        index,
                        new Outcome.Stored(
                                ReceiptMessages.of(topicId, partition, receipt, isAtLeastOnce)));
            }

            @Override
            public void onRejected(ApiError error) {
                var indexes = batches.get(index).recordIndexes();
                onOutcome(
                        index,
                        new Outcome.Rejected(InvalidRecordErrors.mapIndex(error, indexes::get)));
            }

            @Override
            public void onDiscarded() {
                onOutcome(index, new Outcome.Discarded());
            }
        };
    }

    private void onOutcome(int index, Outcome outcome) {
        boolean isComplete;
        synchronized (this) {
            outcomes[index] = outcome;
            isComplete = --remaining == 0;
        }
        if (isComplete) {
            complete();
        }
    }

    private void complete() {
        call.onBytesReleased();
        var receipts = new ArrayList<Receipt>(batches.size());
        var positions = new RecordPosition[recordCount];
        var stored = new TreeSet<Integer>();
        ApiError rejection = null;
        for (int index = 0; index < outcomes.length; index++) {
            var batch = batches.get(index);
            switch (Objects.requireNonNull(outcomes[index])) {
                case Outcome.Stored(Receipt receipt) -> {
                    receipts.add(receipt);
                    fillPositions(batch, receipt.getBaseOffset(), positions);
                    stored.add(batch.partition());
                }
                case Outcome.Rejected(ApiError error) ->
                        rejection = rejection == null ? error : rejection;
                case Outcome.Discarded() -> {
                    // The producer is gone.
                    return;
                }
            }
        }
        if (rejection == null) {
            call.respond(receipts, Arrays.asList(positions));
        } else if (stored.isEmpty()) {
            call.onRejected(rejection);
        } else {
            call.onRejected(rejection.with("stored_partitions", stored));
        }
    }

    private static void fillPositions(
            EncodedBatch batch, long baseOffset, RecordPosition[] positions) {
        long offset = baseOffset;
        for (int index : batch.recordIndexes()) {
            positions[index] =
                    RecordPosition.newBuilder()
                            .setPartition(batch.partition())
                            .setOffset(offset++)
                            .build();
        }
    }
}
