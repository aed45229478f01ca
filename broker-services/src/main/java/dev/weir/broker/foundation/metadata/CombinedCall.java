// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandOutcome.Committed;
import dev.weir.metadata.controller.core.CommandOutcome.Rejected;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.wire.CommandCodec;
import dev.weir.metadata.record.MetadataBatch;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/// Sends a list of commands, collected by [CommandCombiner], to the controller. The list is split
/// into batches that each fit into one write to the metadata log. The batches are sent in order,
/// one at a time.
///
/// If a batch fails as a whole, the commands after it are not sent. ACL changes rely on this: an
/// `ALLOW` ACL must not take effect if an earlier `DENY` ACL could not be created.
///
/// Not thread-safe. After [#start], its callbacks may run on different threads, but never
/// concurrently.
final class CombinedCall {
    /// One command, with its author if it has one.
    ///
    /// @param deadlineNs on the scale of [System#nanoTime]
    record Part(
            ControllerCommand command,
            long deadlineNs,
            CompletableFuture<CommandOutcome> outcome) {}

    private static final CommandOutcome NOT_SENT =
            new Rejected(
                    new CommandRejection(
                            Code.BUSY,
                            "the change was not sent, because the controller did not confirm an"
                                    + " earlier one; retry it"),
                    0);

    private final CommandCombiner.Sender sender;
    private final ArrayDeque<Part> remaining = new ArrayDeque<>();
    private Runnable onEnd = () -> {};

    CombinedCall(CommandCombiner.Sender sender) {
        this.sender = sender;
    }

    void add(Part part) {
        remaining.add(part);
    }

    long firstDeadlineNs() {
        return remaining.element().deadlineNs();
    }

    /// @param whenEnded runs once, when no part remains to be sent or awaited here
    void start(Runnable whenEnded) {
        onEnd = whenEnded;
        sendNext();
    }

    private void sendNext() {
        if (remaining.isEmpty()) {
            onEnd.run();
            return;
        }
        // The outcome may arrive on the controller's thread, which must not build many responses.
        Executor executor = remaining.size() == 1 ? Runnable::run : Thread::startVirtualThread;
        var _ =
                CompletableFuture.completedFuture(null)
                        .thenCompose(
                                _ -> {
                                    var parts = nextParts();
                                    return send(parts)
                                            .thenAcceptAsync(
                                                    outcome -> onOutcome(parts.size(), outcome),
                                                    executor);
                                })
                        .whenCompleteAsync(
                                (_, failure) -> {
                                    while (failure != null && !remaining.isEmpty()) {
                                        remaining.remove().outcome().completeExceptionally(failure);
                                    }
                                    sendNext();
                                },
                                executor);
    }

    private List<Part> nextParts() {
        if (remaining.size() == 1) {
            return List.copyOf(remaining);
        }
        var parts = new ArrayList<Part>();
        long bytes = 0;
        for (var part : remaining) {
            bytes += CommandCodec.sizeBytes(part.command().withoutAuthor());
            if (parts.size() == ControllerCommand.Combined.MAX_PARTS
                    || (bytes > MetadataBatch.MAX_BYTES && !parts.isEmpty())) {
                break;
            }
            parts.add(part);
        }
        return parts;
    }

    private CompletionStage<CommandOutcome> send(List<Part> parts) {
        long nowNs = System.nanoTime();
        long timeoutNs = Long.MAX_VALUE;
        var commands = new ArrayList<ControllerCommand>();
        for (var part : parts) {
            timeoutNs = Math.min(timeoutNs, part.deadlineNs() - nowNs);
            commands.add(part.command().withoutAuthor());
        }
        var first = parts.getFirst().command();
        return sender.send(
                parts.size() == 1
                        ? first
                        : new ControllerCommand.Combined(commands).withAuthor(first.requestedBy()),
                Duration.ofNanos(timeoutNs));
    }

    private void onOutcome(int sentCount, CommandOutcome outcome) {
        switch (outcome) {
            case Committed(CommandResult.PartResults(var results), long offset) -> {
                for (var result : results) {
                    complete(
                            1,
                            result instanceof CommandResult.PartRejected(var rejection)
                                    ? new Rejected(rejection, offset)
                                    : new Committed(result, offset));
                }
            }
            case Committed _ -> complete(1, outcome);
            case Rejected(var rejection, _) when rejection.code() != Code.BUSY ->
                    complete(1, outcome);
            case Rejected _, CommandOutcome.NotController _ -> complete(remaining.size(), outcome);
            case CommandOutcome.Unknown _ -> {
                complete(sentCount, outcome);
                complete(remaining.size(), NOT_SENT);
            }
        }
    }

    private void complete(int count, CommandOutcome outcome) {
        for (int i = 0; i < count; i++) {
            remaining.remove().outcome().complete(outcome);
        }
    }
}
