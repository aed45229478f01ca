// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.service.schema.state.SchemaErrors;
import dev.weir.common.limits.ResourceOwner;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Limits how many asynchronous tasks each user or address has in progress. Its further tasks wait
/// in order of arrival, so one user's backlog does not delay other users.
///
/// Thread-safe; never blocks.
final class OwnerTaskLimiter {

    /// Further tasks of an owner fail with `SCHEMA_REGISTRY_UNAVAILABLE`.
    static final int MAX_WAITING = 1_000;

    private static final class Tasks {
        final LinkedHashSet<Runnable> waiting = new LinkedHashSet<>();
        int running;
    }

    private final int maxRunning;

    @GuardedBy("this")
    private final Map<ResourceOwner, Tasks> byOwner = new HashMap<>();

    OwnerTaskLimiter(int maxRunning) {
        this.maxRunning = maxRunning;
    }

    /// Starts a task now or when its owner's earlier tasks have ended.
    ///
    /// @return fails with a `TimeoutException` after `timeoutMs`. A waiting task is then discarded,
    ///   and a started one counts until it ends
    <T> CompletableFuture<T> submit(
            ResourceOwner client, long timeoutMs, Supplier<CompletableFuture<T>> task) {
        var owner = client.withoutClientId();
        var result = new CompletableFuture<T>().orTimeout(timeoutMs, TimeUnit.MILLISECONDS);
        Runnable start =
                () -> {
                    var ended = SchemaFutures.start(task).whenComplete((_, _) -> onEnded(owner));
                    SchemaFutures.forward(ended, result);
                };
        if (admit(owner, start, result)) {
            start.run();
        } else {
            var _ = result.whenComplete((_, _) -> discard(owner, start));
        }
        return result;
    }

    /// Returns true if a task may start now. Otherwise queues or rejects it.
    private synchronized boolean admit(
            ResourceOwner owner, Runnable start, CompletableFuture<?> result) {
        var tasks = byOwner.computeIfAbsent(owner, _ -> new Tasks());
        if (tasks.running < maxRunning) {
            tasks.running++;
            return true;
        }
        if (tasks.waiting.size() < MAX_WAITING) {
            tasks.waiting.add(start);
        } else {
            result.completeExceptionally(
                    SchemaErrors.unavailable(
                            MAX_WAITING + " requests of " + owner + " are waiting; retry"));
        }
        return false;
    }

    private synchronized void discard(ResourceOwner owner, Runnable start) {
        var tasks = byOwner.get(owner);
        if (tasks != null) {
            tasks.waiting.remove(start);
        }
    }

    private synchronized void onEnded(ResourceOwner owner) {
        var tasks = requireNonNull(byOwner.get(owner));
        if (!tasks.waiting.isEmpty()) {
            // On another thread, so that tasks that end at once do not recurse.
            Thread.startVirtualThread(tasks.waiting.removeFirst());
        } else if (--tasks.running == 0) {
            byOwner.remove(owner);
        }
    }
}
