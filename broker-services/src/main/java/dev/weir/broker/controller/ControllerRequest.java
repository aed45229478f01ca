// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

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

/// One command's way to the controller: tried here or there until it is answered, or may have been
/// carried out, or its time is over.
///
/// What certainly changed nothing is repeated; what may have is not, except for questions that do
/// no harm when asked twice.
///
/// **Threading:** one attempt at a time; each step runs on the thread that ended the last one.
final class ControllerRequest {

    /// Pauses double up to the second of these. The first one is short: a node that starts, and one
    /// whose controller died, wait for a controller that is about to be there.
    private static final int MIN_BACKOFF_MS = 8;

    private static final int MAX_BACKOFF_MS = 100;

    /// Hints followed in a row without a pause: two nodes may each believe in the other.
    private static final int MAX_REDIRECTS = 3;

    /// How often a repeatable command checks whether the node that it waits for is still the
    /// leader. A slow leader is given all the time: a new attempt would only queue behind the
    /// first.
    private static final long LEADER_CHECK_MS = 500;

    private final ControllerLocator locator;
    private final ScheduledExecutorService timer;
    private final ControllerCommand command;
    private final long deadlineNs;
    private final CompletableFuture<CommandOutcome> result = new CompletableFuture<>();
    private int redirects;
    private int backoffMs = MIN_BACKOFF_MS;

    ControllerRequest(
            ControllerLocator locator,
            ScheduledExecutorService timer,
            ControllerCommand command,
            Duration timeout) {
        this.locator = locator;
        this.timer = timer;
        this.command = command;
        this.deadlineNs = System.nanoTime() + timeout.toNanos();
    }

    CompletableFuture<CommandOutcome> start() {
        attempt(locator.leader().get());
        return result;
    }

    private void attempt(OptionalInt target) {
        long remainingMs = remainingMs();
        if (remainingMs <= 0) {
            result.complete(new CommandOutcome.NotController(target));
            return;
        }

        var local = locator.local();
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
            cancelIfLeaderChanges(call, target, locator.leader().get(), done);
        }
    }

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
                    var leader = locator.leader().get();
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
                ? new CommandOutcome.Unknown("the controller's answer was lost: " + status)
                : new CommandOutcome.NotController(OptionalInt.empty());
    }

    private static CommandOutcome decodeOutcome(@Nullable SubmitResponse response) {
        try {
            return response == null
                    ? new CommandOutcome.Unknown("the controller gave no answer")
                    : CommandOutcomeCodec.decode(response.getOutcome());
        } catch (IllegalArgumentException e) {
            return new CommandOutcome.Unknown(
                    "the controller's answer is not understood: " + e.getMessage());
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

    /// The answer promises that this node's image shows the effect. Where the image is late, the
    /// commit is true all the same, and is told when the caller's time is over.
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
        // Spread, so that nodes that were cut off together do not return together.
        long waitMs = ThreadLocalRandom.current().nextLong(backoffMs / 2, backoffMs + 1L);
        backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs);
        if (remainingMs() <= waitMs) {
            result.complete(lastOutcome);
            return;
        }
        try {
            var _ =
                    timer.schedule(
                            () -> attempt(locator.leader().get()), waitMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            result.complete(lastOutcome);
        }
    }

    private long remainingMs() {
        return TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime());
    }

    /// Whether a call got as far as the wire: one that did not has certainly changed nothing.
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
