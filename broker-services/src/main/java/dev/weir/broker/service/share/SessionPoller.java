// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareLimits;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.share.model.ShareApiErrors;
import dev.weir.common.TopicIdPartition;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/// Sends the requests of one share session to the group's coordinator, and retries them.
///
/// A poll locks records, and its response can be lost. Each attempt therefore has a new sequence
/// number, and names the last poll whose records were passed to the client. The coordinator takes
/// back the locks of all later polls, without counting a delivery.
///
/// The client is told after 15 s that its acknowledgements are unconfirmed. They are still sent
/// before the next poll, because their locks would otherwise expire as if the worker had failed.
///
/// Methods block. Only one thread may use an instance at a time.
final class SessionPoller {

    private static final long RETRY_BACKOFF_MS = 100;

    private static final long POLL_TIMEOUT_MS = 15_000;
    private static final long RELEASE_TIMEOUT_MS = 30_000;

    /// Keeps a poll with the longest reasons within the limits for a message between nodes.
    private static final int MAX_UNCONFIRMED = 500;

    /// The time that the coordinator has to respond after a wait has ended.
    private static final long AWAIT_MARGIN_MS = 5_000;

    /// How often a session asks for records if it may not wait at the coordinator.
    private static final long ASK_INTERVAL_MS = 500;

    /// The errors that an immediate retry cannot correct, so the client must see them.
    private static final Set<ErrorReason> PERMANENT_ERRORS =
            Set.of(
                    ErrorReason.ACL_DENIED,
                    ErrorReason.INVALID_REQUEST,
                    ErrorReason.UNKNOWN_GROUP,
                    ErrorReason.GROUP_FULL,
                    ErrorReason.GROUP_TYPE_MISMATCH);

    /// The coordinator's response to a poll.
    ///
    /// @param isRetry whether an earlier attempt may have applied the acknowledgements
    record Reply(ShareResult.Polled polled, long sequence, boolean isRetry) {}

    private final ShareRouter router;
    private final WaitingCallLimiter waits;
    private final String group;
    private final String memberId;
    private final ShareSessionId id;

    /// Atomic because the router starts attempts on its own threads.
    private final AtomicLong lastSequence = new AtomicLong();

    private List<Acknowledgement> unconfirmed = List.of();
    private long receivedSequence;
    private int lockDurationMs;
    private boolean isIdle;
    private Optional<ApiError> failure = Optional.empty();

    SessionPoller(
            ShareRouter router,
            WaitingCallLimiter waits,
            String group,
            String memberId,
            ShareSessionId id) {
        this.router = router;
        this.waits = waits;
        this.group = group;
        this.memberId = memberId;
        this.id = id;
    }

    ShareSessionId id() {
        return id;
    }

    String group() {
        return group;
    }

    /// Returns the lock duration in the last response, or 0 before the first one.
    int lockDurationMs() {
        return lockDurationMs;
    }

    /// Returns why the last poll got no response, or empty if it got one.
    Optional<ApiError> failure() {
        return failure;
    }

    /// Returns whether the last request found no records, so that a poll is unlikely to get any.
    boolean isIdle() {
        return isIdle;
    }

    /// Requires `READ` on the group, and returns the caller's current access to topics.
    ReadableTopics authorize(RequestContext caller) {
        router.require(caller, Operation.READ, group);
        return new ReadableTopics(router.groups(), caller);
    }

    /// Applies acknowledgements and acquires records. The next poll takes the records back unless
    /// [#markDelivered] is called first.
    ///
    /// @return empty if the outcome is unknown
    /// @throws ApiException if the poll was rejected, and no acknowledgement was applied
    Optional<Reply> poll(
            List<Acknowledgement> acknowledgements,
            SortedSet<TopicIdPartition> abandoned,
            ShareDemand demand,
            Optional<ShareSessionId> predecessor,
            RequestContext caller) {
        long received = receivedSequence;
        if (!tryConfirmEarlierAcknowledgements(caller)) {
            keepUnconfirmed(acknowledgements);
            return Optional.empty();
        }
        var reply =
                send(
                        sequence ->
                                new ShareEvent.Poll(
                                        id,
                                        memberId,
                                        sequence,
                                        received,
                                        acknowledgements,
                                        abandoned,
                                        demand,
                                        predecessor,
                                        Optional.empty()),
                        !acknowledgements.isEmpty(),
                        caller,
                        POLL_TIMEOUT_MS);
        if (reply.isEmpty()) {
            keepUnconfirmed(acknowledgements);
        }
        isIdle =
                demand.maxRecords() > 0
                        && reply.isPresent()
                        && reply.get().polled().acquired().isEmpty();
        return reply;
    }

    /// They get a poll of their own, because a refusal fails all of a Kafka partition's
    /// acknowledgements.
    private boolean tryConfirmEarlierAcknowledgements(RequestContext caller) {
        var earlier = unconfirmed;
        unconfirmed = List.of();
        if (earlier.isEmpty()
                || send(
                                withoutDemand(receivedSequence, earlier, Optional.empty()),
                                true,
                                caller,
                                POLL_TIMEOUT_MS)
                        .isPresent()) {
            return true;
        }
        unconfirmed = earlier;
        return false;
    }

    private void keepUnconfirmed(List<Acknowledgement> acknowledgements) {
        unconfirmed =
                Stream.concat(unconfirmed.stream(), acknowledgements.stream())
                        .filter(each -> each.type() != Acknowledgement.Type.RENEW)
                        .limit(MAX_UNCONFIRMED)
                        .toList();
    }

    /// Gives back some of the records of `reply`, and returns whether that was confirmed.
    boolean giveBack(Reply reply, List<Acknowledgement> records, RequestContext caller) {
        return send(
                        withoutDemand(reply.sequence(), records, Optional.empty()),
                        true,
                        caller,
                        POLL_TIMEOUT_MS)
                .isPresent();
    }

    /// Notes that the records of `reply` are passed to the client.
    void markDelivered(Reply reply) {
        receivedSequence = reply.sequence();
    }

    /// Ends the session. It acts as the node, because the client may have lost its permissions.
    void end(SessionEnd cause) {
        if (lastSequence.get() == 0) {
            return;
        }
        var node = RequestContext.ofNode(router.groups().nodeId());
        try {
            var _ =
                    send(
                            withoutDemand(receivedSequence, unconfirmed, Optional.of(cause)),
                            true,
                            node,
                            RELEASE_TIMEOUT_MS);
        } catch (ApiException _) {
            // The share group does not exist, so the session has no locks.
        }
    }

    private LongFunction<ShareEvent.Poll> withoutDemand(
            long received, List<Acknowledgement> acknowledgements, Optional<SessionEnd> end) {
        return sequence ->
                new ShareEvent.Poll(
                        id,
                        memberId,
                        sequence,
                        received,
                        acknowledgements,
                        Collections.emptySortedSet(),
                        ShareDemand.NONE,
                        Optional.empty(),
                        end);
    }

    /// @param changesLocks whether the poll acknowledges or releases records. Otherwise it is not
    ///   worth a long retry, because the client's next fetch repeats it
    private Optional<Reply> send(
            LongFunction<ShareEvent.Poll> polls,
            boolean changesLocks,
            RequestContext caller,
            long timeoutMs) {
        isIdle = false;
        long firstSequence = lastSequence.get() + 1;
        var bounded = caller.withDeadline(BlockingSteps.nowMs() + timeoutMs);
        var request = new PollRequest(polls, firstSequence, caller);
        do {
            try {
                var reply = BlockingSteps.result(route(bounded, request), bounded.deadlineMs());
                lockDurationMs = reply.polled().lockDurationMs();
                failure = Optional.empty();
                return Optional.of(reply);
            } catch (ApiException e) {
                if (PERMANENT_ERRORS.contains(e.error().reason())) {
                    if (changesLocks && lastSequence.get() > firstSequence) {
                        break;
                    }
                    throw e;
                }
                failure = Optional.of(ShareApiErrors.unavailable(group, e.error()));
                BlockingSteps.sleep(RETRY_BACKOFF_MS);
            }
        } while (changesLocks && BlockingSteps.nowMs() < bounded.deadlineMs());
        return Optional.empty();
    }

    /// Waits until a poll is worthwhile: records are available, or the wait has failed.
    ///
    /// @param endMs monotonic time
    /// @return false if the wait has ended without records, which can happen before `endMs`
    boolean awaitRecords(
            ShareDemand demand, long endMs, CompletableFuture<?> wakeUp, RequestContext caller) {
        int waitMs = Math.clamp(endMs - BlockingSteps.nowMs(), 0, ShareLimits.MAX_WAIT_MS);
        var bounded = caller.withDeadline(endMs + AWAIT_MARGIN_MS);
        var call =
                waits.tryStart(caller.owner(), () -> startAwait(demand, waitMs, bounded))
                        .orElse(null);
        if (call == null) {
            BlockingSteps.awaitAny(
                    Math.min(endMs, BlockingSteps.nowMs() + ASK_INTERVAL_MS), wakeUp);
            return true;
        }
        // A wake-up does not cancel the call, because the session's next request ends it.
        BlockingSteps.awaitAny(bounded.deadlineMs(), call, wakeUp);
        if (call.isCompletedExceptionally()) {
            BlockingSteps.awaitAny(BlockingSteps.nowMs() + RETRY_BACKOFF_MS, wakeUp);
        }
        isIdle =
                call.isDone()
                        && !call.isCompletedExceptionally()
                        && !((ShareResult.Awaited) call.resultNow()).hasRecords();
        return !isIdle;
    }

    private CompletableFuture<ShareResult> startAwait(
            ShareDemand demand, int waitMs, RequestContext caller) {
        var event = new ShareEvent.Await(id, demand, waitMs);
        return route(
                caller,
                LeaderRequest.of(
                        () -> router.submitLocal(group, event, caller),
                        (nodeId, context) -> router.peers().await(nodeId, context, group, event)));
    }

    /// Cancelling the result stops further attempts.
    private <A> CompletableFuture<A> route(RequestContext caller, LeaderRequest<A> request) {
        var target =
                BlockingSteps.result(router.groups().targetOfExisting(group), caller.deadlineMs());
        try {
            return router.groups().leaders().call(caller, target, Retry.ALWAYS, request);
        } catch (RejectedExecutionException _) {
            throw new ApiException(StreamErrors.stopping());
        }
    }

    /// Gives each attempt of a poll the next sequence number.
    private final class PollRequest implements LeaderRequest<Reply> {
        private final LongFunction<ShareEvent.Poll> polls;
        private final long firstSequence;
        private final RequestContext caller;

        PollRequest(
                LongFunction<ShareEvent.Poll> polls, long firstSequence, RequestContext caller) {
            this.polls = polls;
            this.firstSequence = firstSequence;
            this.caller = caller;
        }

        @Override
        public CompletableFuture<Reply> executeLocal() {
            return attempt(poll -> router.submitLocal(group, poll, caller));
        }

        @Override
        public CompletableFuture<Reply> executeRemote(int nodeId, RequestContext context) {
            return attempt(poll -> router.peers().poll(nodeId, context, group, poll));
        }

        private CompletableFuture<Reply> attempt(
                Function<ShareEvent.Poll, CompletableFuture<ShareResult>> sender) {
            long sequence = lastSequence.incrementAndGet();
            return sender.apply(polls.apply(sequence))
                    .thenApply(
                            result ->
                                    new Reply(
                                            (ShareResult.Polled) result,
                                            sequence,
                                            sequence > firstSequence));
        }
    }
}
