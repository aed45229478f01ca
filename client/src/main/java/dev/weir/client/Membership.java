// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.CommitResult;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.core.GroupChange;
import dev.weir.client.core.GroupMember;
import dev.weir.client.core.GroupPartition;
import dev.weir.client.core.MemberEffect;
import dev.weir.client.core.MembershipEnd;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// A consumer's place in its group: one `Join` stream, kept up whether the program polls or not.
///
/// The monitor guards core and stream. What the network says goes through a queue to this class's
/// thread, which also keeps the time; what the consumer wants enters the core directly. Commits are
/// answered outside of the monitor.
final class Membership {

    /// Something for the core to decide on.
    @FunctionalInterface
    private interface Event {
        List<MemberEffect<CompletableFuture<Void>>> on(
                GroupMember<CompletableFuture<Void>> member, long nowNs);
    }

    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private final ConsumerConfig config;
    private final Nodes nodes;
    private final Duration commitTimeout;
    private final Runnable onChange;
    private final GroupMember<CompletableFuture<Void>> member;
    private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
    private @Nullable JoinCall call;
    private volatile boolean isChanged;
    private volatile boolean isClosed;

    /// Begins to join.
    ///
    /// @param onChange called on any thread whenever [#isChanged] becomes `true`
    Membership(ConsumerConfig config, Duration commitTimeout, Nodes nodes, Runnable onChange) {
        this.config = config;
        this.nodes = nodes;
        this.commitTimeout = commitTimeout;
        this.onChange = onChange;
        this.member =
                new GroupMember<>(
                        commitTimeout.toNanos(),
                        ThreadLocalRandom.current().nextLong(),
                        System.nanoTime());
        // No virtual thread: a program that keeps their carriers busy must not lose its place.
        var unused = Thread.ofPlatform().name("weir-consumer").daemon(true).start(this::run);
    }

    /// Whether [#take] has something to say. Costs next to nothing.
    boolean isChanged() {
        return isChanged;
    }

    synchronized GroupChange take() {
        isChanged = member.refusal() != null;
        return member.take();
    }

    /// Why the group does not take this consumer.
    synchronized @Nullable RuntimeException refusal() {
        return member.refusal();
    }

    /// What was revoked is neither read nor committed any more.
    void released() {
        step(GroupMember::released);
    }

    /// Commits offsets of partitions that were taken and not released.
    ///
    /// @return fails with a [ClientException]
    CompletableFuture<Void> commit(Map<GroupPartition, Long> offsets) {
        var commit = new CompletableFuture<Void>();
        step((core, nowNs) -> core.commit(offsets, commit, nowNs));
        return commit;
    }

    /// Ends the membership. Commits that are not answered fail.
    ///
    /// @param isForGood whether others may have the partitions at once, and not only when it is
    ///   clear that this member does not come back
    /// @param timeout how long to wait for the node to have heard it
    void close(boolean isForGood, Duration timeout) {
        step((core, ignored) -> core.leave(isForGood));
        isClosed = true;
        events.add((ignored, alsoIgnored) -> List.of()); // wakes the thread
        JoinCall last;
        synchronized (this) {
            last = call;
        }
        if (last != null) {
            last.awaitEnd(timeout);
            synchronized (this) {
                last.cancel();
            }
        }
        fail(new ClientException.Closed("the consumer is closed"));
    }

    private void run() {
        try {
            while (!isClosed) {
                var event = events.poll(waitNs(), TimeUnit.NANOSECONDS);
                if (event != null) {
                    step(event);
                }
                step(GroupMember::onTick);
            }
        } catch (InterruptedException e) {
            fail(new ClientException.Closed("the consumer's thread was interrupted"));
        } catch (ClientException.Closed | RejectedExecutionException e) {
            fail(new ClientException.Closed("the client was closed before its consumer"));
        } catch (RuntimeException | Error e) {
            // Nothing that can go wrong here is a state to go on from; the program must hear of it.
            LOG.error("the consumer of group {} stopped on a defect", config.group(), e);
            fail(new ClientException.Closed("the consumer stopped on a defect: " + e));
        }
    }

    private void fail(ClientException cause) {
        step((core, ignored) -> core.onRefused(cause));
    }

    private synchronized long waitNs() {
        long nowNs = System.nanoTime();
        return Math.max(0, member.tickAtNs(nowNs) - nowNs);
    }

    private void step(Event event) {
        var answered = new ArrayList<Runnable>();
        synchronized (this) {
            for (var effect : event.on(member, System.nanoTime())) {
                perform(effect, answered);
            }
        }
        answered.forEach(Runnable::run);
    }

    private void perform(MemberEffect<CompletableFuture<Void>> effect, List<Runnable> answered) {
        switch (effect) {
            case MemberEffect.OpenStream<?>(long streamId, String memberId) ->
                    open(streamId, memberId);
            case MemberEffect.GiveUpStream<?>() -> giveUp();
            case MemberEffect.AskNode<?>(long streamId) -> ask(streamId);
            case MemberEffect.Acknowledge<?>(long epoch) ->
                    send(JoinMessages.acknowledgement(epoch));
            case MemberEffect.Commit<?> commit -> commit(commit);
            case MemberEffect.Leave<?>() -> {
                send(JoinMessages.leave());
                if (call != null) {
                    call.halfClose();
                }
            }
            case MemberEffect.Changed<?>() -> {
                isChanged = true;
                answered.add(onChange);
            }
            case MemberEffect.Committed<CompletableFuture<Void>>(var commit) ->
                    answered.add(() -> commit.complete(null));
            case MemberEffect.NotCommitted<CompletableFuture<Void>>(var commit, var cause) ->
                    answered.add(() -> commit.completeExceptionally(toException(cause)));
        }
    }

    private RuntimeException toException(@Nullable RuntimeException cause) {
        return cause != null
                ? cause
                : new ClientException.Unreachable(
                        "group "
                                + config.group()
                                + " did not answer a commit within "
                                + commitTimeout.toMillis()
                                + " ms; it may be stored",
                        new IllegalStateException("no answer"));
    }

    private void open(long streamId, String memberId) {
        if (call != null) {
            call.cancel();
        }
        var node = nodes.anyAddress();
        var next = new JoinCall(streamId, node);
        call = next;
        var channel = nodes.channel(node);
        channel.resetConnectBackoff();
        var unused = GroupServiceGrpc.newStub(channel).join(next);
        next.send(JoinMessages.join(config, memberId));
    }

    private void giveUp() {
        if (call != null) {
            nodes.next(call.node);
            call.cancel();
        }
    }

    private void ask(long streamId) {
        if (call == null) {
            return;
        }
        var node = call.node;
        MetadataServiceGrpc.newStub(nodes.channel(node))
                .withInterceptors(nodes.lookupDeadline())
                .getServerInfo(
                        GetServerInfoRequest.getDefaultInstance(),
                        new StreamObserver<>() {
                            @Override
                            public void onNext(GetServerInfoResponse response) {
                                answered(true);
                            }

                            @Override
                            public void onError(Throwable failure) {
                                // A refusal is an answer; a broken connection ends the stream too.
                                answered(!nodes.isUnresponsive(node, failure));
                            }

                            @Override
                            public void onCompleted() {
                                // The answer came before.
                            }

                            private void answered(boolean isThere) {
                                events.add(
                                        (core, nowNs) ->
                                                core.onNodeAsked(streamId, isThere, nowNs));
                            }
                        });
    }

    private void commit(MemberEffect.Commit<?> commit) {
        if (call != null) {
            call.committing = commit.offsets().keySet();
            call.send(JoinMessages.commit(commit));
        }
    }

    private void send(JoinRequest request) {
        if (call != null) {
            call.send(request);
        }
    }

    /// One stream. What it is told runs on the connection's event loop and only posts.
    private final class JoinCall implements ClientResponseObserver<JoinRequest, JoinResponse> {

        private final long streamId;
        private final String node;
        private final CountDownLatch ended = new CountDownLatch(1);
        private @Nullable ClientCallStreamObserver<JoinRequest> requests;
        private boolean isHalfClosed;
        private volatile boolean isCancelled;

        /// Partitions of the one commit that is on its way.
        private volatile Set<GroupPartition> committing = Set.of();

        JoinCall(long streamId, String node) {
            this.streamId = streamId;
            this.node = node;
        }

        void send(JoinRequest request) {
            if (requests != null && !isHalfClosed && !isOver()) {
                requests.onNext(request);
            }
        }

        void halfClose() {
            if (requests != null && !isOver()) {
                isHalfClosed = true;
                requests.onCompleted();
            }
        }

        void cancel() {
            if (requests != null && !isOver()) {
                isCancelled = true;
                requests.cancel("given up", null);
            }
        }

        /// Whether there is nobody to say anything to. The connection may be gone too, and would
        /// not take it.
        private boolean isOver() {
            return isCancelled || ended.getCount() == 0;
        }

        /// Waits for the node to end a stream that this side has closed.
        void awaitEnd(Duration timeout) {
            try {
                if (isHalfClosed) {
                    var unused = ended.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
                }
            } catch (InterruptedException ignored) {
                Thread.currentThread().interrupt();
            }
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<JoinRequest> requestStream) {
            requests = requestStream;
        }

        @Override
        public void onNext(JoinResponse response) {
            switch (response.getResponseCase()) {
                case ASSIGNMENT -> {
                    var assignment = JoinMessages.assignment(response.getAssignment());
                    events.add((core, nowNs) -> core.onAssignment(streamId, assignment, nowNs));
                }
                case COMMITTED -> onAnswer(response.getCommitted());
                case RESPONSE_NOT_SET -> {
                    // A newer server says something that this client does not know.
                }
            }
        }

        private void onAnswer(CommitResult answer) {
            if (answer.hasError()) {
                var failure = StatusMapping.toException(answer.getError());
                if (JoinMessages.isRemoved(failure)) {
                    ended(failure);
                    return;
                }
            }
            var outcome = JoinMessages.outcome(answer, committing);
            long requestId = answer.getRequestId();
            events.add((core, nowNs) -> core.onCommitAnswer(streamId, requestId, outcome, nowNs));
        }

        @Override
        public void onError(Throwable t) {
            if (isCancelled) {
                return;
            }
            var failure = StatusMapping.toException(t);
            if (failure instanceof ClientException.Unreachable) {
                nodes.failed(node);
            } else if (StatusMapping.isOfTheNode(failure)) {
                nodes.next(node);
            }
            ended(failure);
        }

        @Override
        public void onCompleted() {
            ended(
                    new ClientException.Unreachable(
                            node + " ended the stream", new IllegalStateException("ended")));
        }

        void ended(ClientException failure) {
            ended.countDown();
            MembershipEnd end = JoinMessages.end(failure);
            events.add((core, nowNs) -> core.onStreamEnded(streamId, end, nowNs));
        }
    }
}
