// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.ControllerServiceGrpc;
import dev.weir.api.internal.v1.SubmitRequest;
import dev.weir.api.internal.v1.SubmitResponse;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.wire.CommandCodec;
import dev.weir.metadata.controller.wire.CommandOutcomeCodec;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/// Sends one command to the active controller, following redirects and retrying until it gets a
/// response or the timeout expires.
///
/// A command is retried only if the previous attempt certainly had no effect, or if the command is
/// idempotent.
///
/// Not thread-safe: one attempt runs at a time, on the thread that completed the previous one.
final class RetryingControllerCall {

    /// The initial backoff, which doubles up to [#MAX_BACKOFF_MS]. It is short because a controller
    /// is usually about to become active, during startup or after a failover.
    private static final int MIN_BACKOFF_MS = 8;

    private static final int MAX_BACKOFF_MS = 100;

    /// The number of consecutive leader hints that are followed without a backoff. Two nodes may
    /// redirect to each other.
    private static final int MAX_REDIRECTS = 3;

    /// How often an idempotent command checks whether its target is still the leader. A slow leader
    /// gets the full timeout, because a new attempt would only queue behind the first.
    private static final long LEADER_CHECK_MS = 500;

    private final ControllerLocator locator;
    private final Supplier<OptionalInt> currentLeader;
    private final ScheduledExecutorService timer;
    private final ControllerCommand command;
    private final long deadlineNs;
    private final CompletableFuture<CommandOutcome> result = new CompletableFuture<>();
    private int redirects;
    private int backoffMs = MIN_BACKOFF_MS;

    RetryingControllerCall(
            ControllerLocator locator,
            Supplier<OptionalInt> currentLeader,
            ScheduledExecutorService timer,
            ControllerCommand command,
            Duration timeout) {
        this.locator = locator;
        this.currentLeader = currentLeader;
        this.timer = timer;
        this.command = command;
        this.deadlineNs = System.nanoTime() + timeout.toNanos();
    }

    CompletableFuture<CommandOutcome> start() {
        attempt(currentLeader.get());
        return result;
    }

    private void attempt(OptionalInt target) {
        long remainingMs = remainingMs();
        if (remainingMs <= 0) {
            result.complete(new CommandOutcome.NotController(target));
            return;
        }

        var local = locator.local().get();
        if (target.isEmpty() || locator.isLocal(target.getAsInt())) {
            if (local == null) {
                onAttemptEnded(target, new CommandOutcome.NotController(OptionalInt.empty()));
            } else {
                local.submit(command, Duration.ofMillis(remainingMs))
                        .thenAccept(
                                outcome ->
                                        onAttemptEnded(OptionalInt.of(locator.nodeId()), outcome));
            }
            return;
        }
        var channel = locator.commandChannels().apply(target.getAsInt());
        if (channel == null) {
            onAttemptEnded(target, new CommandOutcome.NotController(OptionalInt.empty()));
        } else {
            call(channel, target, remainingMs);
        }
    }

    private void call(Channel channel, OptionalInt target, long waitMs) {
        var sendTracker = new SendTracker();
        var options =
                CallOptions.DEFAULT
                        .withDeadlineAfter(waitMs, TimeUnit.MILLISECONDS)
                        .withStreamTracerFactory(sendTracker);
        var request =
                SubmitRequest.newBuilder()
                        .setTimeoutMs(Math.toIntExact(Math.min(waitMs, 60_000)))
                        .setCommand(CommandCodec.encode(command))
                        .build();
        var call = channel.newCall(ControllerServiceGrpc.getSubmitMethod(), options);
        var done = new AtomicBoolean();
        ClientCalls.asyncUnaryCall(
                call,
                request,
                new StreamObserver<SubmitResponse>() {
                    private @Nullable SubmitResponse response;

                    @Override
                    public void onNext(SubmitResponse value) {
                        response = value;
                    }

                    @Override
                    public void onError(Throwable failure) {
                        done.set(true);
                        onAttemptEnded(target, failureOutcome(sendTracker, failure));
                    }

                    @Override
                    public void onCompleted() {
                        done.set(true);
                        onAttemptEnded(target, decodeOutcome(response));
                    }
                });
        if (command.isIdempotent()) {
            cancelIfLeaderChanges(call, target, currentLeader.get(), done);
        }
    }

    /// Periodically checks the leader, and cancels the call once another node has become leader.
    ///
    /// @param knownLeader this node's view at the start of the call, which a hint may have
    ///   overruled
    private void cancelIfLeaderChanges(
            ClientCall<?, ?> call,
            OptionalInt target,
            OptionalInt knownLeader,
            AtomicBoolean done) {
        Runnable check =
                () -> {
                    if (done.get()) {
                        return;
                    }
                    var leader = currentLeader.get();
                    if (leader.isPresent()
                            && !leader.equals(target)
                            && !leader.equals(knownLeader)) {
                        call.cancel("node " + leader.getAsInt() + " is the leader now", null);
                    } else {
                        cancelIfLeaderChanges(call, target, knownLeader, done);
                    }
                };
        try {
            var _ = timer.schedule(check, LEADER_CHECK_MS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            call.cancel("this node is stopping", e);
        }
    }

    private static CommandOutcome failureOutcome(SendTracker sendTracker, Throwable failure) {
        var status = Status.fromThrowable(failure);
        if (status.getCode() == Status.Code.UNIMPLEMENTED) {
            return new CommandOutcome.Rejected(
                    new CommandRejection(
                            CommandRejection.Code.UNSUPPORTED_VERSION,
                            String.valueOf(status.getDescription())),
                    0);
        }
        return sendTracker.isSent
                ? new CommandOutcome.Unknown("the controller's response was lost: " + status)
                : new CommandOutcome.NotController(OptionalInt.empty());
    }

    private static CommandOutcome decodeOutcome(@Nullable SubmitResponse response) {
        try {
            return response == null
                    ? new CommandOutcome.Unknown("the controller sent no response")
                    : CommandOutcomeCodec.decode(response.getOutcome());
        } catch (IllegalArgumentException e) {
            return new CommandOutcome.Unknown(
                    "the controller's response could not be decoded: " + e.getMessage());
        }
    }

    private void onAttemptEnded(OptionalInt target, CommandOutcome outcome) {
        switch (outcome) {
            case CommandOutcome.Committed committed -> onCommitted(target, committed);
            case CommandOutcome.Rejected rejected -> result.complete(rejected);
            case CommandOutcome.NotController(var hint) -> {
                var isNewHint = hint.isPresent() && !hint.equals(target);
                if (isNewHint && ++redirects <= MAX_REDIRECTS) {
                    attempt(hint);
                } else {
                    retry(outcome);
                }
            }
            case CommandOutcome.Unknown _ -> {
                if (command.isIdempotent()) {
                    retry(outcome);
                } else {
                    result.complete(outcome);
                }
            }
        }
    }

    /// Completes the request once this node's image includes the change. If the image lags, the
    /// commit is still reported, when the deadline expires.
    private void onCommitted(OptionalInt target, CommandOutcome.Committed committed) {
        if (target.isPresent() && locator.isLocal(target.getAsInt())) {
            result.complete(committed);
            return;
        }
        var _ =
                locator.imageAtLeast()
                        .apply(committed.metadataOffset())
                        .thenApply(image -> image)
                        .toCompletableFuture()
                        .orTimeout(Math.max(1, remainingMs()), TimeUnit.MILLISECONDS)
                        .whenComplete((_, _) -> result.complete(committed));
    }

    private void retry(CommandOutcome lastOutcome) {
        redirects = 0;
        // Add jitter, so that nodes that were disconnected together do not retry together.
        long waitMs = ThreadLocalRandom.current().nextLong(backoffMs / 2, backoffMs + 1L);
        backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs);
        if (remainingMs() <= waitMs) {
            result.complete(lastOutcome);
            return;
        }
        try {
            var _ =
                    timer.schedule(
                            () -> attempt(currentLeader.get()), waitMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            result.complete(lastOutcome);
        }
    }

    private long remainingMs() {
        return TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime());
    }

    /// Records whether a call's headers were sent. If they were not, the call certainly had no
    /// effect.
    private static final class SendTracker extends ClientStreamTracer.Factory {

        private volatile boolean isSent;

        @Override
        public ClientStreamTracer newClientStreamTracer(
                ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void outboundHeaders() {
                    isSent = true;
                }
            };
        }
    }
}
