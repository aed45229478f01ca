// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.metadata.controller.core.CombinableKind;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.MetadataChangeAuthor;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Batches the commands that this node sends to the controller, because one RPC and one metadata
/// write for many commands cost far less than one for each. Commands are batched into a
/// [ControllerCommand.Combined] if they are of the same kind and were requested by the same client.
/// Each command still gets its own result.
///
/// - Commands that are submitted inside a [#together] block are sent when the block ends.
/// - Other commands are normally sent at once. But while an RPC for the same kind and client is in
///   flight, new commands are collected until it completes. They wait at most [#MAX_WAIT_MS],
///   because an RPC to a former controller may hang.
///
/// Thread-safe; no method blocks. Callers must limit the number of outstanding commands.
public final class CommandCombiner {
    private static final long MAX_WAIT_MS = 20;

    /// Waiting commands share a call if their deadlines differ by at most this fraction (1/n) of
    /// the timeout. The call has the earliest of their deadlines.
    private static final int DEADLINE_TOLERANCE_DIVISOR = 10;

    private static final ScopedValue<Map<Key, CombinedCall>> COLLECTED = ScopedValue.newInstance();

    /// Sends a command to the controller, without blocking.
    public interface Sender {
        /// See [dev.weir.metadata.controller.ControllerGateway#submit].
        CompletionStage<CommandOutcome> send(ControllerCommand command, Duration timeout);
    }

    private record Key(Optional<MetadataChangeAuthor> author, CombinableKind kind) {}

    private final Executor afterMaxWait;

    @GuardedBy("this")
    private final Map<Key, Integer> inFlight = new HashMap<>();

    @GuardedBy("this")
    private final Map<Key, CombinedCall> waiting = new HashMap<>();

    public CommandCombiner() {
        this(
                CompletableFuture.delayedExecutor(
                        MAX_WAIT_MS, TimeUnit.MILLISECONDS, Thread::startVirtualThread));
    }

    /// @param afterMaxWait runs a task when the longest wait of a command has passed
    CommandCombiner(Executor afterMaxWait) {
        this.afterMaxWait = afterMaxWait;
    }

    /// Runs `submissions`, which submits the commands of one request on this thread and must not
    /// wait for their outcomes. Then sends those commands in order, in as few calls as possible.
    public static <T> T together(Supplier<T> submissions) {
        var calls = new LinkedHashMap<Key, CombinedCall>();
        try {
            return ScopedValue.where(COLLECTED, calls).call(submissions::get);
        } finally {
            calls.values().forEach(call -> call.start(() -> {}));
        }
    }

    /// Submits a command, and returns the outcome that it would have if it were sent alone.
    ///
    /// @param sender must be equivalent for all commands of one author
    public CompletionStage<CommandOutcome> submit(
            ControllerCommand command, Duration timeout, Sender sender) {
        var kind = CombinableKind.of(command.withoutAuthor());
        if (kind.isEmpty()) {
            return sender.send(command, timeout);
        }
        var key = new Key(command.requestedBy(), kind.get());
        var part =
                new CombinedCall.Part(
                        command, System.nanoTime() + timeout.toNanos(), new CompletableFuture<>());
        if (COLLECTED.isBound()) {
            COLLECTED.get().computeIfAbsent(key, _ -> new CombinedCall(sender)).add(part);
        } else {
            start(key, admit(key, part, timeout, sender));
        }
        return part.outcome();
    }

    /// Adds a part to a call. Returns that call if it must start now.
    private synchronized @Nullable CombinedCall admit(
            Key key, CombinedCall.Part part, Duration timeout, Sender sender) {
        var open = waiting.get(key);
        if (open != null
                && Math.abs(part.deadlineNs() - open.firstDeadlineNs())
                        <= timeout.toNanos() / DEADLINE_TOLERANCE_DIVISOR) {
            open.add(part);
            return null;
        }
        var call = new CombinedCall(sender);
        call.add(part);
        if (open == null && inFlight.containsKey(key)) {
            waiting.put(key, call);
            afterMaxWait.execute(() -> start(key, takeIfWaiting(key, call)));
            return null;
        }
        inFlight.merge(key, 1, Integer::sum);
        return call;
    }

    private synchronized @Nullable CombinedCall takeIfWaiting(Key key, CombinedCall call) {
        if (!waiting.remove(key, call)) {
            return null;
        }
        inFlight.merge(key, 1, Integer::sum);
        return call;
    }

    /// Returns the waiting call, which takes the place of one that has ended.
    private synchronized @Nullable CombinedCall onCallEnded(Key key) {
        var next = waiting.remove(key);
        if (next == null) {
            inFlight.computeIfPresent(key, (_, count) -> count == 1 ? null : count - 1);
        }
        return next;
    }

    private void start(Key key, @Nullable CombinedCall call) {
        if (call != null) {
            call.start(
                    () -> {
                        var next = onCallEnded(key);
                        if (next != null) {
                            // This may be the controller's thread.
                            Thread.startVirtualThread(() -> start(key, next));
                        }
                    });
        }
    }
}
