// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Keeps the batches of one producer connection or stream in order while they are validated.
///
/// A batch waits here if its schema must be loaded, if it takes too long to validate on the thread
/// that received it, or if it needs another codec. Later batches for the same partition wait behind
/// it, even if they need none of that. The queue handles one batch at a time.
///
/// If a batch fails with a retriable error, the waiting batches of its topic fail too. Those of its
/// partition would otherwise be stored before its retry, and the others would each wait for the
/// same unavailable registry.
///
/// Waiting batches stay charged to the producer's memory, which bounds the queue.
///
/// Thread-safe. No callback runs while the lock is held.
public final class ValidationQueue implements AutoCloseable {

    /// The work that one request may do inline, in steps of a `WorkBudget`; at most about 1 ms.
    private static final long INLINE_STEPS = 20_000;

    /// A waiting batch. `onRejected` is called unless `onValid` is called and returns normally.
    ///
    /// @param check null if the batch needs no validation
    /// @param executor runs the check and `onValid`
    /// @param deadlineMs monotonic time
    public record Entry(
            TopicIdPartition partition,
            @Nullable BatchSchemaCheck check,
            Executor executor,
            long deadlineMs,
            Runnable onValid,
            Consumer<ApiError> onRejected) {}

    private final AtomicLong inlineSteps = new AtomicLong(INLINE_STEPS);

    /// The first entry is being validated.
    @GuardedBy("this")
    private final ArrayDeque<Entry> entries = new ArrayDeque<>(0);

    @GuardedBy("this")
    private final Map<TopicIdPartition, Integer> entryCounts = new HashMap<>();

    /// Renews the limit on inline work, which all batches of one request share.
    public void onRequest() {
        inlineSteps.set(INLINE_STEPS);
    }

    /// Returns whether a batch is valid and may be appended now. Otherwise, call [#add].
    ///
    /// @param check null if the batch needs no validation
    public boolean tryBypass(TopicIdPartition partition, @Nullable BatchSchemaCheck check) {
        return !isWaiting(partition) && (check == null || check.tryInline(inlineSteps));
    }

    /// Queues a batch behind the waiting ones.
    public void add(Entry entry) {
        boolean isFirst;
        synchronized (this) {
            isFirst = entries.isEmpty();
            entries.add(entry);
            entryCounts.merge(entry.partition, 1, Integer::sum);
        }
        if (isFirst) {
            start(entry);
        }
    }

    private synchronized boolean isWaiting(TopicIdPartition partition) {
        return !entries.isEmpty() && entryCounts.containsKey(partition);
    }

    private void start(Entry entry) {
        var check = entry.check;
        CompletableFuture<Void> result =
                check == null
                        ? CompletableFuture.completedFuture(null)
                        : check.start(entry.executor, entry.deadlineMs);
        var _ =
                result.whenComplete(
                        (_, failure) -> entry.executor.execute(() -> finish(entry, failure)));
    }

    /// Removes the first entry only after its callback, so that no batch can bypass it meanwhile.
    private void finish(Entry first, @Nullable Throwable failure) {
        try {
            var cause = failure == null ? tryRun(first.onValid) : failure;
            if (cause == null) {
                return;
            }
            var error = Failures.toError("validating the batch", cause);
            List<Entry> later =
                    error.reason().retry() == ErrorReason.Retry.YES
                            ? removeLaterOfSameTopic()
                            : List.of();
            first.onRejected.accept(error);
            later.forEach(entry -> entry.onRejected.accept(error));
        } finally {
            var next = advance();
            if (next != null) {
                start(next);
            }
        }
    }

    private static @Nullable Throwable tryRun(Runnable task) {
        try {
            task.run();
            return null;
        } catch (RuntimeException | Error e) {
            return e;
        }
    }

    private synchronized List<Entry> removeLaterOfSameTopic() {
        var first = entries.removeFirst();
        Predicate<Entry> isSameTopic =
                entry -> entry.partition.topicId().equals(first.partition.topicId());
        var removed = entries.stream().filter(isSameTopic).toList();
        entries.removeIf(isSameTopic);
        entries.addFirst(first);
        removed.forEach(this::decrementCount);
        return removed;
    }

    /// Removes the first entry, and returns the next.
    private synchronized @Nullable Entry advance() {
        decrementCount(entries.removeFirst());
        return entries.peekFirst();
    }

    private synchronized void decrementCount(Entry entry) {
        entryCounts.computeIfPresent(entry.partition, (_, count) -> count == 1 ? null : count - 1);
    }

    /// Keeps the waiting batches, because a producer with `acks=0` disconnects without waiting.
    @Override
    public void close() {}
}
