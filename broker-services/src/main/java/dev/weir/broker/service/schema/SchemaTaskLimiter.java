// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.service.schema.state.SchemaErrors;
import dev.weir.common.limits.ResourceOwner;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Limits how many asynchronous tasks each user or address has in progress. Its further tasks wait
/// in order of arrival, so one user's backlog does not delay other users. At the optional limit for
/// all owners together, the owner with the fewest tasks in progress goes next, and equal ones take
/// turns.
///
/// Thread-safe; never blocks.
final class SchemaTaskLimiter {

    /// Further tasks of an owner fail with `SCHEMA_REGISTRY_UNAVAILABLE`.
    static final int MAX_WAITING = 1_000;

    private static final class Tasks {
        final LinkedHashSet<Runnable> waiting = new LinkedHashSet<>();
        int running;
    }

    private final int maxPerOwner;
    private final int maxTotal;

    @GuardedBy("this")
    private final Map<ResourceOwner, Tasks> byOwner = new HashMap<>();

    /// The owners with waiting tasks, in the order of their turns.
    @GuardedBy("this")
    private final LinkedHashSet<Tasks> turns = new LinkedHashSet<>();

    @GuardedBy("this")
    private int totalRunning;

    SchemaTaskLimiter(int maxPerOwner) {
        this(maxPerOwner, Integer.MAX_VALUE);
    }

    SchemaTaskLimiter(int maxPerOwner, int maxTotal) {
        this.maxPerOwner = maxPerOwner;
        this.maxTotal = maxTotal;
    }

    /// Starts a task now or when earlier tasks have ended.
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
        if (tasks.running < maxPerOwner && totalRunning < maxTotal) {
            totalRunning++;
            tasks.running++;
            return true;
        }
        if (tasks.waiting.size() < MAX_WAITING) {
            tasks.waiting.add(start);
            turns.add(tasks);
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
            removeIfUnused(owner, tasks);
        }
    }

    private synchronized void onEnded(ResourceOwner owner) {
        var tasks = requireNonNull(byOwner.get(owner));
        tasks.running--;
        totalRunning--;
        removeIfUnused(owner, tasks);
        var next = turns.stream().min(Comparator.comparingInt(each -> each.running)).orElse(null);
        if (next == null || next.running == maxPerOwner) {
            return;
        }
        next.running++;
        totalRunning++;
        // On another thread, so that tasks that end at once do not recurse.
        Thread.startVirtualThread(next.waiting.removeFirst());
        turns.remove(next);
        if (!next.waiting.isEmpty()) {
            turns.add(next);
        }
    }

    @GuardedBy("this")
    private void removeIfUnused(ResourceOwner owner, Tasks tasks) {
        if (tasks.waiting.isEmpty()) {
            turns.remove(tasks);
            if (tasks.running == 0) {
                byOwner.remove(owner);
            }
        }
    }
}
