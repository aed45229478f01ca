// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// What an answer, or the end of all sending, means for a batch and for those after it, and what
/// its senders are told.
///
/// Part of [ProducerCore]: adds to its effects.
final class BatchCompletionHandler<C> {

    private final ProducerIdManager identity;
    private final List<ProducerEffect<C>> effects;

    BatchCompletionHandler(ProducerIdManager identity, List<ProducerEffect<C>> effects) {
        this.identity = identity;
        this.effects = effects;
    }

    /// Takes the answer to one batch.
    ///
    /// @return why nothing more can be sent; `null`: it can
    @Nullable RuntimeException resolve(
            PartitionSendQueue<C> queue,
            PartitionSendQueue.Entry<C> entry,
            ProduceAttemptResult outcome,
            long nowNs) {
        switch (outcome) {
            case ProduceAttemptResult.Accepted(ProduceAck acknowledgement) -> {
                queue.complete(entry);
                if (!entry.isAbandoned) {
                    effects.add(
                            new ProducerEffect.Delivered<>(queue.id, entry.batch, acknowledgement));
                }
            }
            case ProduceAttemptResult.Retry retry -> {
                queue.retry(entry, retry.isMaybeStored(), retry.delayMs(), retry.cause(), nowNs);
                if (retry.isWrongNode()) {
                    queue.setLeader(null);
                }
            }
            case ProduceAttemptResult.OutOfSequence(RuntimeException cause)
                    when entry.identity != null ->
                    failWithUnknownOutcome(
                            queue, queue.onOutOfSequence(entry, cause, nowNs), cause);
            case ProduceAttemptResult.Fenced(RuntimeException cause)
                    when isFencedByOwnEpoch(entry) ->
                    // This producer took the newer epoch itself, for another partition.
                    failWithUnknownOutcome(
                            queue, queue.onOutOfSequence(entry, cause, nowNs), cause);
            case ProduceAttemptResult.Fenced(RuntimeException cause) -> {
                reject(queue, entry, cause);
                return cause;
            }
            case ProduceAttemptResult.OutOfSequence(RuntimeException cause) ->
                    reject(queue, entry, cause);
            case ProduceAttemptResult.Rejected(RuntimeException cause) ->
                    reject(queue, entry, cause);
        }
        return null;
    }

    /// Nothing of a partition is sent any more.
    void failAll(PartitionSendQueue<C> queue, RuntimeException cause) {
        for (var entry : queue.all()) {
            if (!entry.isAbandoned) {
                effects.add(
                        new ProducerEffect.Failed<>(queue.id, entry.batch, failure(entry, cause)));
            }
            queue.abandon(entry);
        }
    }

    /// A partition is gone. What is on its way still gets an answer, which says that it is not
    /// stored.
    void displaceAll(PartitionSendQueue<C> queue, RuntimeException cause) {
        for (var entry : queue.all()) {
            if (entry.isInFlight) {
                continue;
            }
            if (entry.isMaybeStored) {
                effects.add(
                        new ProducerEffect.Failed<>(queue.id, entry.batch, failure(entry, cause)));
            } else {
                effects.add(new ProducerEffect.Displaced<>(queue.id, entry.batch, cause));
            }
            queue.abandon(entry);
        }
    }

    private boolean isFencedByOwnEpoch(PartitionSendQueue.Entry<C> entry) {
        var current = identity.current();
        return entry.identity != null && current != null && !entry.identity.equals(current);
    }

    private void failWithUnknownOutcome(
            PartitionSendQueue<C> queue,
            List<PartitionSendQueue.Entry<C>> lost,
            RuntimeException cause) {
        for (var each : lost) {
            if (!each.isAbandoned) {
                effects.add(
                        new ProducerEffect.Failed<>(
                                queue.id, each.batch, new BatchFailure.OutcomeUnknown(cause)));
            }
        }
    }

    private void reject(
            PartitionSendQueue<C> queue,
            PartitionSendQueue.Entry<C> entry,
            RuntimeException cause) {
        queue.drop(entry);
        if (!entry.isAbandoned) {
            effects.add(new ProducerEffect.Failed<>(queue.id, entry.batch, failure(entry, cause)));
        }
    }

    /// A refusal of this attempt, or of all further ones, says nothing of an earlier one that went
    /// unanswered.
    private static BatchFailure failure(PartitionSendQueue.Entry<?> entry, RuntimeException cause) {
        return entry.isInFlight || entry.isMaybeStored
                ? new BatchFailure.OutcomeUnknown(cause)
                : new BatchFailure.Rejected(cause);
    }
}
