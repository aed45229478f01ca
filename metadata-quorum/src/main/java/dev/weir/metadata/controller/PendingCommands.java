// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.controller.core.CommandOutcome;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;

/// Tracks the futures and deadlines of controller commands that are awaiting an outcome. Not
/// thread-safe: confined to the controller's thread.
final class PendingCommands {

    private final Map<Long, CompletableFuture<CommandOutcome>> byId = new HashMap<>();
    private final PriorityQueue<Deadline> deadlines = new PriorityQueue<>();
    private long lastId;

    /// Registers a command and returns its id, which is unique in this process.
    long add(CompletableFuture<CommandOutcome> future, long deadlineNs) {
        var commandId = ++lastId;
        byId.put(commandId, future);
        deadlines.add(new Deadline(deadlineNs, commandId));
        return commandId;
    }

    /// Completes a command if it is still pending.
    void complete(long commandId, CommandOutcome outcome) {
        var future = byId.remove(commandId);
        if (future != null) {
            future.complete(outcome);
        }
    }

    /// Completes the commands whose deadline has passed with `Unknown`, because they may still be
    /// committed.
    void expire(long nowNs) {
        for (var next = deadlines.peek();
                next != null && (nowNs - next.atNs() >= 0 || !byId.containsKey(next.commandId()));
                next = deadlines.peek()) {
            deadlines.remove();
            complete(next.commandId(), new CommandOutcome.Unknown("the command timed out"));
        }
    }

    /// Returns the earliest deadline, or `defaultNs` if that is earlier or there is none.
    long nextDeadlineNs(long defaultNs) {
        var next = deadlines.peek();
        return next == null || next.atNs() - defaultNs > 0 ? defaultNs : next.atNs();
    }

    void failAll(CommandOutcome outcome) {
        List.copyOf(byId.keySet()).forEach(commandId -> complete(commandId, outcome));
        deadlines.clear();
    }

    private record Deadline(long atNs, long commandId) implements Comparable<Deadline> {

        @Override
        public int compareTo(Deadline other) {
            return Long.compare(atNs - other.atNs, 0);
        }
    }
}
