// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.command;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/// Limits the number of admin commands that this node has in flight to the controller for one user
/// or client.
///
/// Many concurrent requests would otherwise fill the controller's queue, and delay the commands of
/// other users and of nodes. Further commands wait here in order, and their requests still count
/// against the sender's memory budget.
///
/// Thread-safe.
final class InFlightCommandLimiter {

    /// A low number suffices, because one command can fill a metadata batch.
    static final int MAX_PER_OWNER = 32;

    private static final class OwnerQueue {
        final ArrayDeque<CompletableFuture<Void>> waiting = new ArrayDeque<>();
        int inFlight;
    }

    @GuardedBy("this")
    private final Map<ResourceOwner, OwnerQueue> byOwner = new HashMap<>();

    /// Calls `send` on this thread if the owner is below its limit, and otherwise later on another
    /// thread. It must not block, and its stage must complete eventually.
    <T> CompletionStage<T> submit(ResourceOwner owner, Supplier<CompletionStage<T>> send) {
        return acquire(owner)
                .thenCompose(_ -> send.get())
                .whenComplete(
                        (_, _) -> {
                            var next = release(owner);
                            if (next != null) {
                                // This may be the controller's thread, and commands that fail at
                                // once would otherwise recurse.
                                Thread.startVirtualThread(() -> next.complete(null));
                            }
                        });
    }

    private synchronized CompletableFuture<Void> acquire(ResourceOwner owner) {
        var queue = byOwner.computeIfAbsent(owner, _ -> new OwnerQueue());
        if (queue.inFlight < MAX_PER_OWNER) {
            queue.inFlight++;
            return CompletableFuture.completedFuture(null);
        }
        var permit = new CompletableFuture<Void>();
        queue.waiting.add(permit);
        return permit;
    }

    /// Returns the permit of the command that may start now, if one is waiting.
    private synchronized @Nullable CompletableFuture<Void> release(ResourceOwner owner) {
        var queue = Objects.requireNonNull(byOwner.get(owner));
        var next = queue.waiting.poll();
        if (next == null && --queue.inFlight == 0) {
            byOwner.remove(owner);
        }
        return next;
    }
}
