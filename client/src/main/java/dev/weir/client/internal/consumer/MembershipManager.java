// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.consumer;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.api.v1.CommitResult;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.core.AssignmentChange;
import dev.weir.client.internal.core.GroupMemberCore;
import dev.weir.client.internal.core.GroupMemberEffect;
import dev.weir.client.internal.core.GroupTopicPartition;
import dev.weir.client.internal.core.MemberAssignment;
import dev.weir.client.internal.core.MembershipEndReason;
import dev.weir.client.internal.core.OffsetAndEpoch;
import dev.weir.client.net.HeartbeatHeader;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// Maintains a consumer's group membership over a single `Join` stream: receives assignments, sends
/// offset commits and reconnects. The membership stays alive whether or not the application polls.
///
/// Thread-safe. Network events are queued to a background thread, which also runs the timers; calls
/// from the consumer enter the [GroupMemberCore] directly. Commit futures are completed outside the
/// monitor. Heartbeats have their own thread, because an application's callback on such a future
/// can block the background thread.
final class MembershipManager {

    /// An input to the [GroupMemberCore], which returns the effects to perform.
    @FunctionalInterface
    private interface Event {
        List<GroupMemberEffect<CompletableFuture<Void>>> on(
                GroupMemberCore<CompletableFuture<Void>> member, long nowNs);
    }

    private static final Logger LOG = LoggerFactory.getLogger(MembershipManager.class);

    private static final int MAX_ABANDONED_STREAMS = 4;

    private final ConsumerConfig config;
    private final NodeConnections nodes;
    private final Duration commitTimeout;
    private final Runnable onChange;

    @GuardedBy("this")
    private final GroupMemberCore<CompletableFuture<Void>> member;

    private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();

    /// Starts its thread only when a node asks for heartbeats.
    private final ScheduledExecutorService heartbeats =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("weir-consumer-heartbeat").daemon(true).factory());

    @GuardedBy("this")
    private @Nullable JoinStream call;

    /// The streams that the member has given up since its last assignment, the oldest first. The
    /// coordinator removes a member soon after its stream ends, and a node that seems unresponsive
    /// may only be slow. These streams therefore stay open until another one has taken over.
    @GuardedBy("this")
    private final Deque<JoinStream> abandoned = new ArrayDeque<>();

    private volatile boolean isChanged;
    private volatile boolean isClosed;

    /// Starts the background thread, which joins the group.
    ///
    /// @param onChange called on an arbitrary thread whenever [#isChanged] becomes `true`
    MembershipManager(
            ConsumerConfig config,
            Duration commitTimeout,
            NodeConnections nodes,
            Runnable onChange) {
        this.config = config;
        this.nodes = nodes;
        this.commitTimeout = commitTimeout;
        this.onChange = onChange;
        this.member =
                new GroupMemberCore<>(
                        commitTimeout.toNanos(),
                        ThreadLocalRandom.current().nextLong(),
                        System.nanoTime());
        // A platform thread, so that an application that occupies all carrier threads does not lose
        // its membership.
        var unused = Thread.ofPlatform().name("weir-consumer").daemon(true).start(this::run);
    }

    /// Returns whether [#pollChange] has a change to report. Does not take the lock.
    boolean isChanged() {
        return isChanged;
    }

    synchronized AssignmentChange pollChange() {
        isChanged = member.rejection() != null;
        return member.pollChange();
    }

    /// Returns the error that permanently ended or prevented the membership, or `null` if there is
    /// none.
    synchronized @Nullable RuntimeException rejection() {
        return member.rejection();
    }

    /// Reports that the consumer has stopped reading and committing the revoked partitions.
    void onPartitionsReleased() {
        step(GroupMemberCore::onPartitionsReleased);
    }

    /// Commits offsets for partitions that the consumer owns and has not yet released.
    ///
    /// @return a future that completes when the offsets are stored, or fails with a
    ///   [ClientException]
    CompletableFuture<Void> commit(Map<GroupTopicPartition, OffsetAndEpoch> offsets) {
        var commit = new CompletableFuture<Void>();
        step((core, nowNs) -> core.commit(offsets, commit, nowNs));
        return commit;
    }

    /// See [GroupMemberCore#prepareTransactionalCommit].
    synchronized @Nullable MemberAssignment prepareTransactionalCommit(
            Set<GroupTopicPartition> partitions) {
        return member.prepareTransactionalCommit(partitions);
    }

    /// See [GroupMemberCore#rejoin].
    void rejoin(ClientException cause) {
        step((core, nowNs) -> core.rejoin(cause, nowNs));
        events.add((ignored, alsoIgnored) -> List.of()); // Wakes the background thread.
    }

    /// Ends the membership. Pending commits fail.
    ///
    /// @param isPermanent whether to leave the group, so that the partitions are reassigned
    ///   immediately; otherwise they stay reserved until the member's session expires
    /// @param timeout how long to wait for the node to acknowledge the leave by closing the stream
    void close(boolean isPermanent, Duration timeout) {
        step((core, ignored) -> core.leave(isPermanent));
        isClosed = true;
        events.add((ignored, alsoIgnored) -> List.of()); // Wakes the background thread.
        JoinStream last;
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
                step(GroupMemberCore::onTick);
            }
        } catch (InterruptedException e) {
            fail(new ClientException.Closed("the consumer's thread was interrupted"));
        } catch (ClientException.Closed | RejectedExecutionException e) {
            fail(new ClientException.Closed("the client was closed before its consumer"));
        } catch (RuntimeException | Error e) {
            // The state may be inconsistent, so stop and report the failure to the application.
            LOG.error(
                    "The consumer of group {} stopped because of an internal error",
                    config.groupId(),
                    e);
            fail(
                    new ClientException.Closed(
                            "the consumer stopped because of an internal error: " + e));
        } finally {
            heartbeats.shutdownNow();
        }
    }

    private void fail(ClientException cause) {
        step((core, ignored) -> core.onRejected(cause));
    }

    private synchronized long waitNs() {
        long nowNs = System.nanoTime();
        return Math.max(0, member.tickAtNs(nowNs) - nowNs);
    }

    private void step(Event event) {
        var completions = new ArrayList<Runnable>();
        synchronized (this) {
            for (var effect : event.on(member, System.nanoTime())) {
                perform(effect, completions);
            }
            int keptCount = member.isRejoining() ? MAX_ABANDONED_STREAMS : 0;
            while (abandoned.size() > keptCount) {
                // The oldest stream is the one most likely to hold the membership.
                abandoned.removeLast().cancel();
            }
        }
        completions.forEach(Runnable::run);
    }

    @GuardedBy("this")
    private void perform(
            GroupMemberEffect<CompletableFuture<Void>> effect, List<Runnable> completions) {
        switch (effect) {
            case GroupMemberEffect.OpenStream<?>(long streamId, String memberId) ->
                    openStream(streamId, memberId);
            case GroupMemberEffect.AbandonStream<?>() -> abandonStream();
            case GroupMemberEffect.ProbeNode<?>(long streamId) -> probeNode(streamId);
            case GroupMemberEffect.Acknowledge<?>(long epoch) ->
                    send(GroupMemberMessages.acknowledgement(epoch));
            case GroupMemberEffect.Commit<?> commit -> commit(commit);
            case GroupMemberEffect.Leave<?>() -> {
                send(GroupMemberMessages.leave());
                if (call != null) {
                    call.halfClose();
                }
            }
            case GroupMemberEffect.AssignmentChanged<?>() -> {
                isChanged = true;
                completions.add(onChange);
            }
            case GroupMemberEffect.CommitSucceeded<CompletableFuture<Void>>(var commit) ->
                    completions.add(() -> commit.complete(null));
            case GroupMemberEffect.CommitFailed<CompletableFuture<Void>>(var commit, var cause) ->
                    completions.add(() -> commit.completeExceptionally(toException(cause)));
        }
    }

    private RuntimeException toException(@Nullable RuntimeException cause) {
        return cause != null
                ? cause
                : new ClientException.Unreachable(
                        "the offset commit for group "
                                + config.groupId()
                                + " timed out after "
                                + commitTimeout.toMillis()
                                + " ms; the offsets may or may not have been stored",
                        new IllegalStateException("no response"));
    }

    @GuardedBy("this")
    private void openStream(long streamId, String memberId) {
        if (call != null) {
            call.cancel();
        }
        var node = nodes.anyAddress();
        var next = new JoinStream(streamId, node);
        call = next;
        var channel = nodes.channel(node);
        channel.resetConnectBackoff();
        var unused =
                GroupServiceGrpc.newStub(channel)
                        .withInterceptors(
                                MetadataUtils.newAttachHeadersInterceptor(
                                        HeartbeatHeader.promise()))
                        .join(next);
        next.send(GroupMemberMessages.join(config, memberId));
    }

    @GuardedBy("this")
    private void abandonStream() {
        if (call != null) {
            LOG.info(
                    "The consumer of group {} joins again, because {} did not respond in time",
                    config.groupId(),
                    call.node);
            nodes.rotateFrom(call.node);
            abandoned.add(call);
            call = null;
        }
    }

    @GuardedBy("this")
    private void probeNode(long streamId) {
        if (call == null) {
            return;
        }
        var node = call.node;
        var liveness = nodes.startLivenessCheck(node);
        MetadataServiceGrpc.newStub(nodes.channel(node))
                .withInterceptors(nodes.lookupDeadline())
                .getServerInfo(
                        GetServerInfoRequest.getDefaultInstance(),
                        new StreamObserver<>() {
                            @Override
                            public void onNext(GetServerInfoResponse response) {
                                onProbeResult(true);
                            }

                            @Override
                            public void onError(Throwable failure) {
                                // An error response shows that the node is alive. A broken
                                // connection needs no handling here, because it also ends the Join
                                // stream.
                                liveness.onFailure(
                                        failure,
                                        () -> onProbeResult(true),
                                        () -> onProbeResult(false));
                            }

                            @Override
                            public void onCompleted() {
                                // The response was handled in onNext.
                            }

                            private void onProbeResult(boolean isAlive) {
                                events.add(
                                        (core, nowNs) ->
                                                core.onProbeResult(streamId, isAlive, nowNs));
                            }
                        });
    }

    @GuardedBy("this")
    private void commit(GroupMemberEffect.Commit<?> commit) {
        if (call != null) {
            call.inFlightCommit = commit.offsets().keySet();
            call.send(GroupMemberMessages.commit(commit));
        }
    }

    @GuardedBy("this")
    private void send(JoinRequest request) {
        if (call != null) {
            call.send(request);
        }
    }

    /// One `Join` stream. Its callbacks run on the connection's event loop and queue events for the
    /// background thread.
    private final class JoinStream implements ClientResponseObserver<JoinRequest, JoinResponse> {

        private final long streamId;
        private final String node;
        private final CountDownLatch ended = new CountDownLatch(1);
        private @Nullable ClientCallStreamObserver<JoinRequest> requests;
        private volatile boolean isHalfClosed;
        private volatile boolean isCancelled;

        /// Used only by [#onNext].
        private boolean hasHeartbeats;

        /// The partitions of the commit in flight. There is at most one such commit.
        private volatile Set<GroupTopicPartition> inFlightCommit = Set.of();

        JoinStream(long streamId, String node) {
            this.streamId = streamId;
            this.node = node;
        }

        void send(JoinRequest request) {
            if (requests != null && !isHalfClosed && !isFinished()) {
                requests.onNext(request);
            }
        }

        /// Starts the heartbeats, unless they have started or the node does not accept them.
        private void startHeartbeats(int intervalMs) {
            if (intervalMs > 0 && !hasHeartbeats) {
                hasHeartbeats = true;
                scheduleHeartbeat(0, intervalMs);
            }
        }

        /// Continues on an abandoned stream, which may still hold the membership.
        private void heartbeat(int intervalMs) {
            synchronized (MembershipManager.this) {
                if (requests == null || isFinished()) {
                    return;
                }
                if (requests.isReady()) {
                    send(GroupMemberMessages.heartbeat());
                }
            }
            scheduleHeartbeat(intervalMs, intervalMs);
        }

        private void scheduleHeartbeat(int delayMs, int intervalMs) {
            try {
                var unused =
                        heartbeats.schedule(
                                () -> heartbeat(intervalMs), delayMs, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException ignored) {
                // The consumer has been closed.
            }
        }

        void halfClose() {
            if (requests != null && !isFinished()) {
                isHalfClosed = true;
                requests.onCompleted();
            }
        }

        void cancel() {
            if (requests != null && !isFinished()) {
                isCancelled = true;
                requests.cancel("cancelled by the client", null);
            }
        }

        /// Returns whether the stream has ended or was cancelled. Nothing may be sent after that,
        /// because the connection may be closed too.
        private boolean isFinished() {
            return isCancelled || ended.getCount() == 0;
        }

        /// Waits for the node to close the stream, if the client has half-closed it.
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
                    var assignment = GroupMemberMessages.assignment(response.getAssignment());
                    startHeartbeats(response.getAssignment().getHeartbeatIntervalMs());
                    events.add((core, nowNs) -> core.onAssignment(streamId, assignment, nowNs));
                }
                case COMMITTED -> onCommitResult(response.getCommitted());
                case RESPONSE_NOT_SET -> {
                    // Ignore response types that were added by a newer server.
                }
            }
        }

        private void onCommitResult(CommitResult result) {
            if (result.hasError()) {
                var failure = GrpcErrorMapper.toException(result.getError());
                if (GroupMemberMessages.isRemoved(failure)) {
                    onEnded(failure);
                    return;
                }
            }
            var outcome = GroupMemberMessages.outcome(result, inFlightCommit);
            long requestId = result.getRequestId();
            events.add((core, nowNs) -> core.onCommitResponse(streamId, requestId, outcome, nowNs));
        }

        @Override
        public void onError(Throwable t) {
            if (isCancelled) {
                return;
            }
            var failure = GrpcErrorMapper.toException(t);
            nodes.onFailure(node, failure);
            onEnded(failure);
        }

        @Override
        public void onCompleted() {
            onEnded(
                    new ClientException.Unreachable(
                            node + " closed the group membership stream",
                            new IllegalStateException("ended")));
        }

        void onEnded(ClientException failure) {
            ended.countDown();
            boolean isNodeLagging =
                    GrpcErrorMapper.isUnknownTopic(failure)
                            && config.topics().stream().anyMatch(nodes.recentChanges()::contains);
            MembershipEndReason end =
                    isNodeLagging
                            ? new MembershipEndReason.Disconnected(0)
                            : GroupMemberMessages.endReason(failure);
            events.add((core, nowNs) -> core.onStreamEnded(streamId, end, nowNs));
        }
    }
}
