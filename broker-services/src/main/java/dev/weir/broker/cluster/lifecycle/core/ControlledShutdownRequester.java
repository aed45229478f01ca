// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;
import java.util.UUID;

/// Performs the broker's side of a controlled shutdown: asks the controller to move leaderships
/// away while this broker is still serving.
///
/// The request is repeated until no movable leadership remains or the timeout expires. If no
/// controller responds, a shorter timeout applies.
final class ControlledShutdownRequester {

    private static final long NEVER = Long.MAX_VALUE;

    private final int nodeId;
    private final UUID incarnation;
    private final LifecycleSettings settings;
    private boolean isStarted;
    private boolean isDone;
    private long deadlineMs;

    /// The time at which the shutdown proceeds if no controller has responded.
    private long responseDeadlineMs;

    private long nextRequestMs = NEVER;
    private long movedOffset = NEVER;
    private int remainingLeaderships;

    ControlledShutdownRequester(int nodeId, UUID incarnation, LifecycleSettings settings) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.settings = settings;
    }

    boolean isStarted() {
        return isStarted;
    }

    /// @param hasJoined whether the broker has joined the cluster; if not, there is nothing to move
    void start(boolean hasJoined, long timeoutMs, long nowMs, List<LifecycleEffect> effects) {
        if (isStarted) {
            return;
        }
        isStarted = true;
        deadlineMs = nowMs + timeoutMs;
        responseDeadlineMs = nowMs + settings.shutdownResponseTimeoutMs();
        nextRequestMs = nowMs;
        if (!hasJoined) {
            finish(effects);
        }
    }

    /// Sends the next request if it is due, or finishes if a deadline has passed.
    void tick(PendingControllerCalls calls, long nowMs, List<LifecycleEffect> effects) {
        if (!isStarted || isDone) {
            return;
        }
        if (nowMs >= Math.min(deadlineMs, responseDeadlineMs)) {
            finish(effects);
        } else if (nowMs >= nextRequestMs) {
            nextRequestMs = NEVER;
            var command = new ControllerCommand.StartShutdown(nodeId, incarnation);
            effects.add(
                    calls.register(command, new PendingControllerCalls.Purpose.Shutdown(), nowMs));
        }
    }

    /// Handles the controller's response to a shutdown request.
    void onResponse(
            CommandOutcome outcome,
            ClusterImage appliedImage,
            long nowMs,
            List<LifecycleEffect> effects) {
        if (isDone) {
            return;
        }
        switch (outcome) {
            case CommandOutcome.Committed(
                            CommandResult.ShutdownProgress(var remaining),
                            var offset) -> {
                remainingLeaderships = remaining;
                responseDeadlineMs = nowMs + settings.shutdownResponseTimeoutMs();
                if (remaining == 0 || !othersCouldLead(appliedImage)) {
                    movedOffset = offset;
                    onImageApplied(appliedImage, effects);
                } else {
                    nextRequestMs = nowMs + settings.retryBackoffMs();
                }
            }
            case CommandOutcome.Rejected(var rejection, _)
                    when rejection.code() != CommandRejection.Code.BUSY ->
                    // The registration was replaced or removed, so there is nothing left to move.
                    finish(effects);
            case CommandOutcome.Committed _,
                    CommandOutcome.Rejected _,
                    CommandOutcome.NotController _,
                    CommandOutcome.Unknown _ ->
                    nextRequestMs = nowMs + settings.retryBackoffMs();
        }
    }

    /// Finishes once the local replicas have applied the image in which they are no longer leaders.
    void onImageApplied(ClusterImage image, List<LifecycleEffect> effects) {
        if (!isDone && image.offset() >= movedOffset) {
            finish(effects);
        }
    }

    /// Returns whether a partition that this broker leads has a replica on a live node that is not
    /// shutting down. That replica may still catch up and take over.
    private boolean othersCouldLead(ClusterImage image) {
        return image.topics().all().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> partition.isLedBy(nodeId))
                .flatMap(partition -> partition.replicas().stream())
                .anyMatch(other -> other != nodeId && staysLive(other, image));
    }

    private static boolean staysLive(int other, ClusterImage image) {
        return image.brokers()
                .broker(other)
                .filter(broker -> !broker.isFenced() && !broker.isShuttingDown())
                .isPresent();
    }

    private void finish(List<LifecycleEffect> effects) {
        isDone = true;
        effects.add(new LifecycleEffect.LeadersMoved(remainingLeaderships));
    }
}
