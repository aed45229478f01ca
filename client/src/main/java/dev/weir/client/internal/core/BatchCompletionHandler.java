// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Decides whether a producer batch is delivered, retried or failed, based on its produce response
/// or on an error that affects its whole partition.
///
/// A helper of [ProducerCore] that appends to the core's list of effects.
final class BatchCompletionHandler<C> {

    private final ProducerIdManager identity;
    private final List<ProducerEffect<C>> effects;

    BatchCompletionHandler(ProducerIdManager identity, List<ProducerEffect<C>> effects) {
        this.identity = identity;
        this.effects = effects;
    }

    /// Applies the response for one batch.
    ///
    /// @return an error that is fatal to the whole producer, or `null` if there is none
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
                if (retry.isMaybeStored()) {
                    onUnknownOutcome(queue, entry, retry.delayMs(), retry.cause(), nowNs);
                } else {
                    queue.retry(entry, false, retry.delayMs(), retry.cause(), nowNs);
                }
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
                    // This producer bumped the epoch itself, for another partition.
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

    /// Handles an attempt that may have stored its batch. Only a batch with a sequence number is
    /// retried, because a node cannot recognize any other as a duplicate.
    void onUnknownOutcome(
            PartitionSendQueue<C> queue,
            PartitionSendQueue.Entry<C> entry,
            long delayMs,
            RuntimeException cause,
            long nowNs) {
        if (entry.identity == null) {
            queue.drop(entry);
            failWithUnknownOutcome(queue, List.of(entry), cause);
        } else {
            queue.retry(entry, true, delayMs, cause, nowNs);
        }
    }

    /// Fails all pending batches of a partition.
    void failAll(PartitionSendQueue<C> queue, RuntimeException cause) {
        for (var entry : queue.all()) {
            if (!entry.isAbandoned) {
                effects.add(
                        new ProducerEffect.Failed<>(queue.id, entry.batch, failure(entry, cause)));
            }
            queue.abandon(entry);
        }
    }

    /// Handles the batches of a partition that no longer exists. Batches in flight are left to
    /// their responses, which will report that they were not stored.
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

    /// Classifies a failure. The outcome is unknown if an attempt is in flight or got no response,
    /// even if a later attempt was rejected.
    private static BatchFailure failure(PartitionSendQueue.Entry<?> entry, RuntimeException cause) {
        return entry.isInFlight || entry.isMaybeStored
                ? new BatchFailure.OutcomeUnknown(cause)
                : new BatchFailure.Rejected(cause);
    }
}
