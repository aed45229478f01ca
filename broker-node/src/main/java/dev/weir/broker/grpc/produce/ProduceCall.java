// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.produce.ProduceBatchListener;
import dev.weir.replica.core.produce.ProduceReceipt;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;
import java.util.UUID;

/// Tracks one gRPC produce request, from a stream or an `Append` call, until it is answered. The
/// caller has already reserved memory for the request. This class releases that memory and counts
/// rejections in the metrics; a subclass sends the response.
///
/// The outcome arrives through the [ProduceBatchListener] callbacks, which may run on any thread
/// and must not block. If the request contains one encoded batch, the callbacks report on that
/// batch directly. If it contains individual records, which may go to several partitions, a
/// [ReceiptCollector] first combines their results.
public abstract class ProduceCall implements ProduceBatchListener {

    private final MemoryBudget budget;
    private final RequestMeters meters;
    private long memoryBytes;
    private @Nullable UUID topicId;

    // Set before the batch is submitted, for its receipt.
    private int partition;
    private boolean isAtLeastOnce;

    /// @param memoryBytes the amount that was acquired from `budget`
    protected ProduceCall(MemoryBudget budget, long memoryBytes, RequestMeters meters) {
        this.budget = budget;
        this.memoryBytes = memoryBytes;
        this.meters = meters;
    }

    /// Called first, and once, if the topic exists and the producer is authorized to write to it.
    protected void onTopicResolved(ResolvedTopic topic) {}

    /// Responds to a request that was accepted as a whole.
    ///
    /// @param receipts one per partition
    /// @param positions the partition and offset of each structured record; empty for a batch
    protected abstract void respond(List<Receipt> receipts, List<RecordPosition> positions);

    /// Responds to a request that has failed. Nothing was stored unless the error says otherwise.
    protected abstract void respond(ApiError error);

    /// Takes over further memory of the budget, before the request is submitted or rejected.
    final void addMemory(long bytes) {
        memoryBytes += bytes;
    }

    final void setTopic(ResolvedTopic topic) {
        topicId = topic.topicId();
        onTopicResolved(topic);
    }

    final void expectReceipt(int partition, boolean isAtLeastOnce) {
        this.partition = partition;
        this.isAtLeastOnce = isAtLeastOnce;
    }

    /// Rejects a request of which nothing was submitted to the session.
    final void reject(ApiError error) {
        onBytesReleased();
        onRejected(error);
    }

    @Override
    public final void onBytesReleased() {
        budget.release(memoryBytes);
    }

    @Override
    public final void onStored(ProduceReceipt receipt) {
        var id = Objects.requireNonNull(topicId);
        respond(List.of(ReceiptMessages.of(id, partition, receipt, isAtLeastOnce)), List.of());
    }

    @Override
    public final void onRejected(ApiError error) {
        meters.rejected("produce", error.reason().name());
        if (topicId != null) {
            meters.topicFailed(topicId, "produce", error.reason().name());
        }
        respond(error);
    }
}
