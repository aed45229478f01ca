// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle.core;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;
import java.util.UUID;

/// A stop that the controller is told of first, so that leaders move while the old ones still
/// answer. Asked again until nothing is left that could move, within a given time; a cluster that
/// has no controller any more is not waited for as long.
final class ControlledShutdownRequester {

    private static final long NEVER = Long.MAX_VALUE;

    private final int nodeId;
    private final UUID incarnation;
    private final LifecycleSettings settings;
    private boolean isStarted;
    private boolean isDone;
    private long deadlineMs;

    /// When the stop goes on although no controller has answered.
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

    /// @param hasJoined whether the cluster may count on this broker at all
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

    /// Asks when it is time to, and gives up when that is.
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

    /// The controller answered.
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
                    // Another process has the name, or the name is gone: nothing is left to move.
                    finish(effects);
            case CommandOutcome.Committed _,
                    CommandOutcome.Rejected _,
                    CommandOutcome.NotController _,
                    CommandOutcome.Unknown _ ->
                    nextRequestMs = nowMs + settings.retryBackoffMs();
        }
    }

    /// The own replicas have to know that they no longer lead before the stop goes on.
    void onImageApplied(ClusterImage image, List<LifecycleEffect> effects) {
        if (!isDone && image.offset() >= movedOffset) {
            finish(effects);
        }
    }

    /// Whether a partition that this broker leads has a replica on a live node that stays: it may
    /// still catch up and take over.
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
