// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

import dev.weir.api.internal.v1.ControllerServiceGrpc;
import dev.weir.api.internal.v1.SubmitRequest;
import dev.weir.api.internal.v1.SubmitResponse;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.Refusal;
import dev.weir.metadata.controller.wire.CommandCodec;
import dev.weir.metadata.controller.wire.OutcomeCodec;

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
final class Submission {

    /// Pauses double up to the second of these. The first one is short: a node that starts, and one
    /// whose controller died, wait for a controller that is about to be there.
    private static final int PAUSE_MIN_MS = 8;

    private static final int PAUSE_MAX_MS = 100;

    /// Hints followed in a row without a pause: two nodes may each believe in the other.
    private static final int HOPS_MAX = 3;

    /// How often a repeatable command checks whether the node that it waits for is still the
    /// leader. A slow leader is given all the time: a new attempt would only queue behind the
    /// first.
    private static final long LEADER_CHECK_MS = 500;

    private final ControllerAccess access;
    private final ScheduledExecutorService timer;
    private final ControllerCommand command;
    private final long deadlineNs;
    private final CompletableFuture<CommandOutcome> answer = new CompletableFuture<>();
    private int hops;
    private int pauseMs = PAUSE_MIN_MS;

    Submission(
            ControllerAccess access,
            ScheduledExecutorService timer,
            ControllerCommand command,
            Duration timeout) {
        this.access = access;
        this.timer = timer;
        this.command = command;
        this.deadlineNs = System.nanoTime() + timeout.toNanos();
    }

    CompletableFuture<CommandOutcome> start() {
        attempt(access.leader().get());
        return answer;
    }

    private void attempt(OptionalInt target) {
        long leftMs = leftMs();
        if (leftMs <= 0) {
            answer.complete(new CommandOutcome.NotController(target));
            return;
        }

        var local = access.local();
        if (target.isEmpty() || access.isLocal(target.getAsInt())) {
            if (local == null) {
                ended(target, new CommandOutcome.NotController(OptionalInt.empty()));
            } else {
                local.submit(command, Duration.ofMillis(leftMs))
                        .thenAccept(outcome -> ended(OptionalInt.of(access.nodeId()), outcome));
            }
            return;
        }
        var channel = access.channels().apply(target.getAsInt());
        if (channel == null) {
            ended(target, new CommandOutcome.NotController(OptionalInt.empty()));
        } else {
            call(channel, target, leftMs);
        }
    }

    private void call(Channel channel, OptionalInt target, long waitMs) {
        var sent = new Sent();
        var options =
                CallOptions.DEFAULT
                        .withDeadlineAfter(waitMs, TimeUnit.MILLISECONDS)
                        .withStreamTracerFactory(sent);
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
                        ended(target, failed(sent, failure));
                    }

                    @Override
                    public void onCompleted() {
                        done.set(true);
                        ended(target, understood(response));
                    }
                });
        if (command.isRepeatable()) {
            cancelIfLeaderChanges(call, target, access.leader().get(), done);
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
                    var leader = access.leader().get();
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
        } catch (RejectedExecutionException closing) {
            call.cancel("this node is stopping", closing);
        }
    }

    private static CommandOutcome failed(Sent sent, Throwable failure) {
        var status = Status.fromThrowable(failure);
        if (status.getCode() == Status.Code.UNIMPLEMENTED) {
            return new CommandOutcome.Refused(
                    new Refusal(
                            Refusal.Code.UNSUPPORTED_VERSION,
                            String.valueOf(status.getDescription())),
                    0);
        }
        return sent.isSent
                ? new CommandOutcome.Unknown("the controller's answer was lost: " + status)
                : new CommandOutcome.NotController(OptionalInt.empty());
    }

    private static CommandOutcome understood(@Nullable SubmitResponse response) {
        try {
            return response == null
                    ? new CommandOutcome.Unknown("the controller gave no answer")
                    : OutcomeCodec.decode(response.getOutcome());
        } catch (IllegalArgumentException e) {
            return new CommandOutcome.Unknown(
                    "the controller's answer is not understood: " + e.getMessage());
        }
    }

    private void ended(OptionalInt asked, CommandOutcome outcome) {
        switch (outcome) {
            case CommandOutcome.Committed committed -> committed(asked, committed);
            case CommandOutcome.Refused refused -> answer.complete(refused);
            case CommandOutcome.NotController(var hint) -> {
                var isNews = hint.isPresent() && !hint.equals(asked);
                if (isNews && ++hops <= HOPS_MAX) {
                    attempt(hint);
                } else {
                    repeat(outcome);
                }
            }
            case CommandOutcome.Unknown _ -> {
                if (command.isRepeatable()) {
                    repeat(outcome);
                } else {
                    answer.complete(outcome);
                }
            }
        }
    }

    /// The answer promises that this node's image shows the effect. Where the image is late, the
    /// commit is true all the same, and is told when the caller's time is over.
    private void committed(OptionalInt asked, CommandOutcome.Committed committed) {
        if (asked.isPresent() && access.isLocal(asked.getAsInt())) {
            answer.complete(committed);
            return;
        }
        var _ =
                access.imageAtLeast()
                        .apply(committed.metadataOffset())
                        .thenApply(image -> image)
                        .toCompletableFuture()
                        .orTimeout(Math.max(1, leftMs()), TimeUnit.MILLISECONDS)
                        .whenComplete((_, _) -> answer.complete(committed));
    }

    private void repeat(CommandOutcome last) {
        hops = 0;
        // Spread, so that nodes that were cut off together do not return together.
        long waitMs = ThreadLocalRandom.current().nextLong(pauseMs / 2, pauseMs + 1L);
        pauseMs = Math.min(PAUSE_MAX_MS, 2 * pauseMs);
        if (leftMs() <= waitMs) {
            answer.complete(last);
            return;
        }
        try {
            var _ =
                    timer.schedule(
                            () -> attempt(access.leader().get()), waitMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException closing) {
            answer.complete(last);
        }
    }

    private long leftMs() {
        return TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime());
    }

    /// Whether a call got as far as the wire: one that did not has certainly changed nothing.
    private static final class Sent extends ClientStreamTracer.Factory {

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
