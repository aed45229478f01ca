// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.controller.core.CommandOutcome;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;

/// Who waits for which command, and until when. Owned by the controller's thread.
final class PendingCommands {

    private final Map<Long, CompletableFuture<CommandOutcome>> byId = new HashMap<>();
    private final PriorityQueue<Deadline> deadlines = new PriorityQueue<>();
    private long lastId;

    /// @return the command's id, unique in this process
    long add(CompletableFuture<CommandOutcome> future, long deadlineNs) {
        var commandId = ++lastId;
        byId.put(commandId, future);
        deadlines.add(new Deadline(deadlineNs, commandId));
        return commandId;
    }

    /// Answers a caller, if it still waits.
    void complete(long commandId, CommandOutcome outcome) {
        var future = byId.remove(commandId);
        if (future != null) {
            future.complete(outcome);
        }
    }

    /// Answers those whose deadline has passed: their commands may be on their way.
    void expire(long nowNs) {
        for (var next = deadlines.peek();
                next != null && (nowNs - next.atNs() >= 0 || !byId.containsKey(next.commandId()));
                next = deadlines.peek()) {
            deadlines.remove();
            complete(next.commandId(), new CommandOutcome.Unknown("the deadline passed"));
        }
    }

    /// @return when to look again; `otherwise` if nobody waits for less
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
