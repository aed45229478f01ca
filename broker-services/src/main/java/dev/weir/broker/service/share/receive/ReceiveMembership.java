// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.ShareService;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Keeps the client of a [ReceiveStream] in its share group by sending heartbeats for it, and
/// learns the current ids of its topics from the responses.
///
/// The heartbeats do not use the stream's thread, which can wait for a partition's leader for
/// longer than the session timeout. Thread-safe.
final class ReceiveMembership {

    private static final long RETRY_MS = 200;

    /// How often a join looks for a missing topic, which the coordinator may not know yet.
    private static final int TOPIC_ATTEMPTS = 5;

    /// After heartbeats have failed for this long, the client should try another node.
    private static final long MAX_OUTAGE_MS = 30_000;

    private final String memberId = UUID.randomUUID().toString();
    private final ShareService service;
    private final ReceiveOptions options;
    private final RequestContext caller;
    private final Clock clock;
    private final Runnable wake;
    private final Consumer<ApiError> fail;

    private @Nullable CompletableFuture<ShareResult.Membership> inFlight;
    private volatile SortedSet<UUID> topicIds = Collections.emptySortedSet();
    private CompletableFuture<Boolean> timer = new CompletableFuture<>();
    private int epoch;
    private int topicAttempts;
    private volatile boolean hasStarted;
    private boolean hasStopped;
    private long nextHeartbeatMs = Long.MIN_VALUE;
    private OptionalLong failingSinceMs = OptionalLong.empty();

    /// @param wake called on any thread when a response has arrived
    /// @param fail called on any thread if the stream must end
    ReceiveMembership(
            ShareService service,
            ReceiveOptions options,
            RequestContext caller,
            Clock clock,
            Runnable wake,
            Consumer<ApiError> fail) {
        this.service = service;
        this.options = options;
        this.caller = caller;
        this.clock = clock;
        this.wake = wake;
        this.fail = fail;
    }

    String memberId() {
        return memberId;
    }

    /// Returns whether the member has joined once, and all its topics existed then.
    boolean hasStarted() {
        return hasStarted;
    }

    /// Returns the topics to read. The returned set never changes.
    SortedSet<UUID> topicIds() {
        return topicIds;
    }

    /// Joins the group, and sends heartbeats until [#leave].
    void start() {
        advance();
    }

    /// Leaves the calling thread, which belongs to a timer or a coordinator and must not block.
    private void advanceAsync() {
        var _ = Thread.ofVirtual().name("weir-receive-heartbeat").start(this::advance);
    }

    private synchronized void advance() {
        if (hasStopped) {
            return;
        }
        try {
            poll(clock.monotonicMs());
        } catch (RuntimeException | Error e) {
            hasStopped = true;
            fail.accept(Failures.toError("the share group heartbeat", e));
        }
    }

    /// Handles the response to a heartbeat, and sends the next one if it is due.
    ///
    /// @throws ApiException if the stream must end
    private void poll(long nowMs) {
        var sent = inFlight;
        if (sent != null && sent.isDone()) {
            inFlight = null;
            nextHeartbeatMs = nowMs + RETRY_MS;
            if (sent.isCompletedExceptionally()) {
                onFailure(
                        Failures.toError("the share group heartbeat", sent.exceptionNow()), nowMs);
            } else {
                onResponse(sent.resultNow(), nowMs);
            }
            wake.run();
        }
        if (inFlight == null && nowMs >= nextHeartbeatMs) {
            // The topics are always included, so that access to them is checked again.
            inFlight = send(epoch, Optional.of(new TreeSet<>(options.topics())));
            var _ = inFlight.whenComplete((_, _) -> advanceAsync());
        } else if (inFlight == null) {
            setTimer(nowMs);
        }
    }

    private void setTimer(long nowMs) {
        timer.cancel(false);
        timer = new CompletableFuture<>();
        var _ =
                timer.completeOnTimeout(true, nextHeartbeatMs - nowMs, TimeUnit.MILLISECONDS)
                        .thenRun(this::advanceAsync);
    }

    /// Stops reading topics that a fetch has not found, until a heartbeat assigns them again.
    synchronized void suspend(Set<UUID> unknown, long nowMs) {
        var remaining = new TreeSet<>(topicIds);
        remaining.removeAll(unknown);
        topicIds = remaining;
        nextHeartbeatMs = Math.min(nextHeartbeatMs, nowMs + RETRY_MS);
        setTimer(nowMs);
    }

    /// Leaves the group, after the heartbeat in flight. If that fails, the member expires.
    synchronized CompletableFuture<?> leave() {
        hasStopped = true;
        timer.cancel(false);
        if (inFlight != null) {
            return inFlight.handle((_, _) -> true).thenCompose(_ -> send(-1, Optional.empty()));
        }
        return epoch > 0 ? send(-1, Optional.empty()) : CompletableFuture.completedFuture(true);
    }

    private CompletableFuture<ShareResult.Membership> send(
            int memberEpoch, Optional<SortedSet<String>> topics) {
        var heartbeat =
                new ShareEvent.Heartbeat(
                        memberId, memberEpoch, options.clientId(), caller.host(), "", topics);
        return service.heartbeat(options.group(), heartbeat, caller);
    }

    private void onResponse(ShareResult.Membership response, long nowMs) {
        epoch = response.epoch();
        failingSinceMs = OptionalLong.empty();
        var missing = new TreeSet<>(options.topics());
        var assigned = new TreeSet<UUID>();
        for (var topic : response.assignment()) {
            missing.remove(topic.name());
            assigned.add(topic.id());
        }
        if (hasStarted || missing.isEmpty()) {
            hasStarted = true;
            topicIds = assigned;
            nextHeartbeatMs = nowMs + response.heartbeatIntervalMs();
        } else if (++topicAttempts == TOPIC_ATTEMPTS) {
            throw new ApiException(TopicErrors.unknown(missing.first()));
        }
    }

    private void onFailure(ApiError error, long nowMs) {
        var reason = error.reason();
        if (reason == ErrorReason.UNKNOWN_MEMBER || reason == ErrorReason.FENCED_MEMBER_EPOCH) {
            epoch = 0;
        } else if (error.retryDelay() == null && reason != ErrorReason.CHANGE_OUTCOME_UNKNOWN) {
            throw new ApiException(error);
        } else if (failingSinceMs.isEmpty()) {
            failingSinceMs = OptionalLong.of(nowMs);
        } else if (nowMs - failingSinceMs.getAsLong() >= MAX_OUTAGE_MS) {
            throw new ApiException(
                    error.retryDelay() == null
                            ? GroupApiErrors.notCoordinator(options.group())
                            : error);
        }
    }
}
