// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.Failures;
import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.OwnerQueue;
import dev.weir.common.limits.ResourceOwner;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/// Limits how many asynchronous tasks each user or address has in progress. Its further tasks wait
/// in order of arrival, so one user's backlog does not delay other users. At the optional limit for
/// all owners together, the owner with the fewest tasks in progress goes next, and equal ones take
/// turns.
///
/// Thread-safe; never blocks.
public final class OwnerTaskLimiter {

    private final int maxPerOwner;
    private final int maxTotal;

    @GuardedBy("this")
    private final OwnerLedger running = new OwnerLedger();

    @GuardedBy("this")
    private final OwnerQueue<Runnable> waiting = OwnerQueue.distinctFifo();

    /// Creates a limiter without a limit for all owners together.
    public OwnerTaskLimiter(int maxPerOwner) {
        this(maxPerOwner, Integer.MAX_VALUE);
    }

    public OwnerTaskLimiter(int maxPerOwner, int maxTotal) {
        this.maxPerOwner = maxPerOwner;
        this.maxTotal = maxTotal;
    }

    /// Starts a task on this thread if the limits allow it, and otherwise later on a virtual
    /// thread. No task is rejected, so the caller must bound their number.
    ///
    /// @param task must not block, and its stage must complete eventually
    /// @return the task's value or its unwrapped failure. If the caller completes this future
    ///   first, a waiting task is discarded, and a started one counts until it ends
    public <T> CompletableFuture<T> submit(
            ResourceOwner client, Supplier<? extends CompletionStage<T>> task) {
        var result = new CompletableFuture<T>();
        var _ = trySubmit(client, Integer.MAX_VALUE, task, result);
        return result;
    }

    /// Like [#submit], but does nothing and returns false if the task would have to wait behind
    /// `maxWaiting` others of its user or address.
    ///
    /// @param result the future to complete
    public <T> boolean trySubmit(
            ResourceOwner client,
            int maxWaiting,
            Supplier<? extends CompletionStage<T>> task,
            CompletableFuture<T> result) {
        var owner = client.withoutClientId();
        Runnable start = () -> run(owner, task, result);
        boolean mayStart;
        synchronized (this) {
            mayStart = hasCapacityFor(owner);
            if (mayStart) {
                running.add(owner, 1);
            } else if (waiting.sizeOf(owner) < maxWaiting) {
                waiting.add(owner, start);
            } else {
                return false;
            }
        }
        if (mayStart) {
            start.run();
        } else {
            var _ = result.whenComplete((_, _) -> discard(owner, start));
        }
        return true;
    }

    @GuardedBy("this")
    private boolean hasCapacityFor(ResourceOwner owner) {
        return running.heldBy(owner) < maxPerOwner && running.total() < maxTotal;
    }

    private <T> void run(
            ResourceOwner owner,
            Supplier<? extends CompletionStage<T>> task,
            CompletableFuture<T> result) {
        // Composing turns an exception of the supplier into a failed stage.
        CompletableFuture<T> ended =
                CompletableFuture.completedFuture(task).thenCompose(Supplier::get);
        var _ =
                ended.whenComplete(
                        (value, failure) -> {
                            onEnded(owner);
                            if (failure == null) {
                                result.complete(value);
                            } else {
                                result.completeExceptionally(Failures.unwrap(failure));
                            }
                        });
    }

    private synchronized void discard(ResourceOwner owner, Runnable start) {
        waiting.remove(owner, start);
    }

    private synchronized void onEnded(ResourceOwner owner) {
        // Below the total limit, the other owners wait only for their own tasks.
        boolean wasAtTotalLimit = running.total() == maxTotal;
        running.add(owner, -1);
        var next = wasAtTotalLimit && !waiting.isEmpty() ? ownerWithFewestTasks() : owner;
        if (waiting.sizeOf(next) > 0 && hasCapacityFor(next)) {
            running.add(next, 1);
            // On another thread, so that tasks that end at once do not recurse.
            Thread.startVirtualThread(waiting.take(next));
        }
    }

    /// Returns the first in turn among the waiting owners with the fewest running tasks.
    @GuardedBy("this")
    private ResourceOwner ownerWithFewestTasks() {
        var fewest = waiting.nextOwner();
        for (var owner : waiting.owners()) {
            if (running.heldBy(owner) < running.heldBy(fewest)) {
                fewest = owner;
            }
        }
        return fewest;
    }
}
