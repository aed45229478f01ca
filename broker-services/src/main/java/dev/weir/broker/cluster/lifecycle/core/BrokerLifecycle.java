// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.broker.cluster.lifecycle.core.LifecycleEffect.StartApplyingMetadata;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEffect.Terminate;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.UUID;

/// The state machine for one broker process's membership in the cluster: it registers with the
/// controller, sends heartbeats and reports, and performs a controlled shutdown.
///
/// ```
///  NEW ─▶ QUERYING_REGISTRATION ─▶ REGISTERING ─▶ REGISTERED ─────▶ JOINED
///                  ▲                    │         (applies images,  (sends heartbeats,
///                  └─ stale or unknown ─┘          no heartbeats)    fenced or live)
/// ```
///
/// A process registers once. It first asks the active controller for the node's current
/// registration and names it as the one to replace, so that a delayed registration cannot replace a
/// newer one (KIP-903). It ignores images older than its registration, and opens its heartbeat
/// stream only after its replicas have applied an image that includes the registration, and the
/// controller knows which of them are faulty. Otherwise a faulty replica could displace the rest of
/// its ISR. The controller alone decides on fencing; the broker can only keep sending heartbeats.
///
/// Not thread-safe: driven by one manager or by the simulator.
public final class BrokerLifecycle {

    /// The progress of the registration.
    private enum Phase {
        NEW,
        QUERYING_REGISTRATION,
        REGISTERING,
        REGISTERED,
        JOINED,
        FAILED
    }

    private final LifecycleSettings settings;
    private final ControllerCommand.RegisterBroker template;
    private final PendingControllerCalls calls;
    private final ReplicaControllerRequestQueue requests;
    private final LogEndReporter logEndReporter;
    private final ReplicaFaultReporter faults;
    private final ControlledShutdownRequester shutdown;
    private final TreeSet<UUID> failedDirectories = new TreeSet<>();

    /// Unlike `failedDirectories`, this keeps the failures that the controller has received.
    private final TreeSet<UUID> failedSinceStart = new TreeSet<>();

    private final TreeSet<UUID> unproven = new TreeSet<>();
    private final TreeSet<UUID> reportingDirectories = new TreeSet<>();

    private Phase phase = Phase.NEW;
    private ClusterImage appliedImage = ClusterImage.EMPTY;
    private long registrationOffset;
    private boolean isStreaming;
    private boolean isLive;

    /// When to retry the registration; [Long#MAX_VALUE] while a response is pending.
    private long retryAtMs = Long.MAX_VALUE;

    private long waitingSinceMs;
    private long nextNoticeMs;
    private String waitingFor = "the controller has not responded yet";
    private long nextHeartbeatMs;
    private long nextFailureReportMs;

    /// @param template the registration to send; the number of the registration that it replaces is
    ///   filled in later
    public BrokerLifecycle(LifecycleSettings settings, ControllerCommand.RegisterBroker template) {
        this.settings = settings;
        this.template = template;
        unproven.addAll(template.unprovenDirectories());
        this.calls = new PendingControllerCalls(settings.callTimeoutMs());
        this.requests =
                new ReplicaControllerRequestQueue(
                        template.nodeId(), template.incarnation(), settings.maxInFlightRequests());
        this.logEndReporter = new LogEndReporter(template.nodeId());
        this.faults = new ReplicaFaultReporter(template.nodeId(), template.incarnation());
        this.shutdown =
                new ControlledShutdownRequester(
                        template.nodeId(), template.incarnation(), settings);
    }

    /// Handles one event.
    ///
    /// @param nowMs monotonic time in milliseconds; never decreases
    /// @return the effects to execute, in order
    public List<LifecycleEffect> handle(LifecycleEvent event, long nowMs) {
        var effects = new ArrayList<LifecycleEffect>();
        switch (event) {
            case LifecycleEvent.Started _ -> start(nowMs, effects);
            case LifecycleEvent.CallCompleted(var callId, var outcome) ->
                    calls.complete(callId)
                            .ifPresent(purpose -> onResponse(purpose, outcome, nowMs, effects));
            case LifecycleEvent.ImageApplied(var image) -> onImageApplied(image, nowMs, effects);
            case LifecycleEvent.LogEndsRead(var ends) -> {
                if (ends.isEmpty()) {
                    logEndReporter.onReported(nowMs + settings.reportIntervalMs());
                } else {
                    var report =
                            new ControllerCommand.ReportLogEnds(
                                    template.nodeId(), template.incarnation(), ends);
                    effects.add(
                            calls.register(
                                    report,
                                    new PendingControllerCalls.Purpose.LogEndReport(),
                                    nowMs));
                }
            }
            case LifecycleEvent.IsrProposed proposal -> requests.addProposal(proposal);
            case LifecycleEvent.FsyncCovered confirmation ->
                    requests.addFsyncConfirmation(confirmation);
            case LifecycleEvent.LeaderLacksRecords report ->
                    requests.addIncompleteLeaderReport(report);
            case LifecycleEvent.FaultyReplicas(var found) -> faults.setFaults(found);
            case LifecycleEvent.DirectoryFailed(var directoryId) -> {
                failedDirectories.add(directoryId);
                failedSinceStart.add(directoryId);
            }
            case LifecycleEvent.ShutdownRequested(var timeoutMs) ->
                    shutdown.start(phase == Phase.JOINED, timeoutMs, nowMs, effects);
            case LifecycleEvent.Tick _ -> tick(nowMs, effects);
        }
        if (phase == Phase.REGISTERED
                && hasAppliedRegistration()
                && faults.isUpToDate()
                && !shutdown.isStarted()) {
            join(nowMs, effects);
        }
        shutdown.tick(calls, nowMs, effects);
        sendDueReports(nowMs, effects);
        return effects;
    }

    /// Returns the time of the next heartbeat if no [LifecycleEvent.Tick] is needed before it,
    /// unless another event arrives. Returns empty while anything else is pending.
    ///
    /// @return monotonic time in milliseconds
    public OptionalLong idleUntilMs() {
        boolean isIdle =
                isLive
                        && isStreaming
                        && phase == Phase.JOINED
                        && !shutdown.isStarted()
                        && calls.isEmpty()
                        && logEndReporter.isIdle()
                        && faults.isUpToDate()
                        && failedDirectories.isEmpty();
        return isIdle ? OptionalLong.of(nextHeartbeatMs) : OptionalLong.empty();
    }

    private void start(long nowMs, List<LifecycleEffect> effects) {
        beginWaiting(nowMs);
        queryRegistration(nowMs, effects);
    }

    /// Restarts the timer for "not ready" notices, at startup and whenever the broker is fenced.
    private void beginWaiting(long nowMs) {
        waitingSinceMs = nowMs;
        nextNoticeMs = nowMs + settings.noticeIntervalMs() / 5;
    }

    private void queryRegistration(long nowMs, List<LifecycleEffect> effects) {
        phase = Phase.QUERYING_REGISTRATION;
        retryAtMs = Long.MAX_VALUE;
        var query = new ControllerCommand.GetRegistration(template.nodeId());
        effects.add(
                calls.register(
                        query, new PendingControllerCalls.Purpose.RegistrationQuery(), nowMs));
    }

    private void retryLater(String reason, long nowMs) {
        waitingFor = reason;
        phase = Phase.QUERYING_REGISTRATION;
        retryAtMs = nowMs + settings.retryBackoffMs();
    }

    private void onResponse(
            PendingControllerCalls.Purpose purpose,
            CommandOutcome outcome,
            long nowMs,
            List<LifecycleEffect> effects) {
        switch (purpose) {
            case PendingControllerCalls.Purpose.RegistrationQuery _ ->
                    onRegistrationQueried(outcome, nowMs, effects);
            case PendingControllerCalls.Purpose.Registration _ ->
                    onRegistrationResponse(outcome, nowMs, effects);
            case PendingControllerCalls.Purpose.LogEndReport _ -> {
                boolean isAccepted = outcome instanceof CommandOutcome.Committed;
                logEndReporter.onReported(
                        nowMs
                                + (isAccepted
                                        ? settings.reportIntervalMs()
                                        : settings.retryBackoffMs()));
            }
            case PendingControllerCalls.Purpose.FaultReport _ ->
                    faults.onResponse(
                            outcome instanceof CommandOutcome.Committed,
                            nowMs + settings.retryBackoffMs());
            case PendingControllerCalls.Purpose.DirectoryFailure(var directoryId) -> {
                reportingDirectories.remove(directoryId);
                nextFailureReportMs = nowMs + settings.retryBackoffMs();
                if (isDecided(outcome)) {
                    failedDirectories.remove(directoryId);
                }
            }
            case PendingControllerCalls.Purpose.IsrProposal(var proposal) -> {
                requests.onRequestCompleted();
                effects.add(ReplicaControllerRequestQueue.toProposalResult(proposal, outcome));
            }
            case PendingControllerCalls.Purpose.PartitionReport _ -> requests.onRequestCompleted();
            case PendingControllerCalls.Purpose.Shutdown _ ->
                    shutdown.onResponse(outcome, appliedImage, nowMs, effects);
        }
    }

    /// Returns whether the outcome is final, so that a retry would change nothing.
    private static boolean isDecided(CommandOutcome outcome) {
        return switch (outcome) {
            case CommandOutcome.Committed _ -> true;
            case CommandOutcome.Rejected(var rejection, _) ->
                    rejection.code() != CommandRejection.Code.BUSY;
            case CommandOutcome.NotController _, CommandOutcome.Unknown _ -> false;
        };
    }

    private void onRegistrationQueried(
            CommandOutcome outcome, long nowMs, List<LifecycleEffect> effects) {
        if (phase != Phase.QUERYING_REGISTRATION) {
            return;
        }
        if (outcome
                instanceof CommandOutcome.Committed(CommandResult.CurrentRegistration current, _)) {
            phase = Phase.REGISTERING;
            markUnproven(current.failedDirectories(), effects);
            effects.add(
                    calls.register(
                            template.replacing(current, List.copyOf(unproven)),
                            new PendingControllerCalls.Purpose.Registration(),
                            nowMs));
        } else {
            retryLater(describe(outcome), nowMs);
        }
    }

    /// Marks the directories that the controller has recorded as failed. A file system that went
    /// read-only could not record its own failure, and until the machine restarts, its page cache
    /// may hold pages that never reached the disk.
    private void markUnproven(List<UUID> failed, List<LifecycleEffect> effects) {
        for (var directory : failed) {
            if (template.isSameBoot()
                    && template.directories().contains(directory)
                    && !template.offlineDirectories().contains(directory)
                    && !template.staleDirectories().contains(directory)
                    && unproven.add(directory)) {
                effects.add(new LifecycleEffect.MarkUnproven(directory));
            }
        }
    }

    private void onRegistrationResponse(
            CommandOutcome outcome, long nowMs, List<LifecycleEffect> effects) {
        if (phase != Phase.REGISTERING) {
            return;
        }
        switch (outcome) {
            case CommandOutcome.Committed(CommandResult.Registered _, var offset) -> {
                phase = Phase.REGISTERED;
                registrationOffset = offset;
                waitingFor = "waiting for its replicas to apply metadata offset " + offset;
                effects.add(new StartApplyingMetadata(offset));
            }
            case CommandOutcome.Rejected(var rejection, _)
                    when rejection.code() == CommandRejection.Code.DUPLICATE_NODE_ID -> {
                phase = Phase.FAILED;
                effects.add(new LifecycleEffect.RejectedAsDuplicate(rejection.message()));
            }
            case CommandOutcome.Rejected(var rejection, _)
                    when rejection.code() != CommandRejection.Code.STALE_REGISTRATION
                            && rejection.code() != CommandRejection.Code.BUSY -> {
                phase = Phase.FAILED;
                effects.add(
                        new Terminate("the controller rejected this node: " + rejection.message()));
            }
            case CommandOutcome.Committed _,
                    CommandOutcome.Rejected _,
                    CommandOutcome.NotController _,
                    CommandOutcome.Unknown _ ->
                    retryLater(describe(outcome), nowMs);
        }
    }

    private void onImageApplied(ClusterImage image, long nowMs, List<LifecycleEffect> effects) {
        if (!isRegistered() || image.offset() < registrationOffset) {
            return;
        }
        if (isDecommissioned(image) && !isDecommissioned(appliedImage)) {
            effects.add(new LifecycleEffect.LogDecommissioned());
        }
        appliedImage = image;
        logEndReporter.onImageApplied(image);
        faults.onImageApplied(image);
        var self = image.brokers().broker(template.nodeId());
        if (self.map(BrokerState::incarnation).equals(Optional.of(template.incarnation()))) {
            if (phase == Phase.REGISTERED && hasPreviouslyFailedDirectory(self.orElseThrow())) {
                phase = Phase.FAILED;
                effects.add(
                        new Terminate(
                                "the data directory had an I/O error in an earlier run that is not"
                                    + " recorded on the disk: check the disk, restart the machine,"
                                    + " and start this node again"));
                return;
            }
            var nowLive = !self.orElseThrow().isFenced();
            if (nowLive != isLive) {
                isLive = nowLive;
                if (!isLive) {
                    beginWaiting(nowMs);
                }
                effects.add(new LifecycleEffect.LivenessChanged(nowLive));
            }
        } else if (!shutdown.isStarted()) {
            phase = Phase.FAILED;
            effects.add(new Terminate(describeLostRegistration(image)));
        }
        shutdown.onImageApplied(image, effects);
    }

    private String describeLostRegistration(ClusterImage image) {
        int nodeId = template.nodeId();
        if (image.brokers().broker(nodeId).isPresent()) {
            return "another process registered as node "
                    + nodeId
                    + ": stop it, or give this one another node.id";
        }
        return isDecommissioned(image)
                ? "node " + nodeId + " was decommissioned and can stay switched off"
                : "node " + nodeId + " was removed from the cluster";
    }

    private boolean isDecommissioned(ClusterImage image) {
        return image.brokers().membership(template.nodeId()) == BrokerMembership.DECOMMISSIONED;
    }

    /// Returns whether the controller still lists a directory as failed after the registration.
    /// This process does not know of that failure, and would treat data as durable that may be only
    /// in the page cache.
    private boolean hasPreviouslyFailedDirectory(BrokerState self) {
        return template.directories().stream()
                .filter(directory -> !template.offlineDirectories().contains(directory))
                .filter(directory -> !failedSinceStart.contains(directory))
                .anyMatch(self.failedDirectories()::contains);
    }

    private boolean hasAppliedRegistration() {
        return appliedImage
                .brokers()
                .broker(template.nodeId())
                .filter(self -> self.incarnation().equals(template.incarnation()))
                .isPresent();
    }

    private void join(long nowMs, List<LifecycleEffect> effects) {
        phase = Phase.JOINED;
        waitingFor = "waiting for the controller to unfence this node";
        isStreaming = true;
        effects.add(new LifecycleEffect.OpenSession());
        sendHeartbeat(nowMs, effects);
    }

    private void sendHeartbeat(long nowMs, List<LifecycleEffect> effects) {
        nextHeartbeatMs = nowMs + settings.heartbeatIntervalMs();
        effects.add(new LifecycleEffect.SendHeartbeat());
    }

    private void tick(long nowMs, List<LifecycleEffect> effects) {
        for (var purpose : calls.removeExpired(nowMs)) {
            onResponse(
                    purpose, new CommandOutcome.Unknown("the request timed out"), nowMs, effects);
        }
        if (isStreaming && nowMs >= nextHeartbeatMs) {
            sendHeartbeat(nowMs, effects);
        }
        if (phase == Phase.QUERYING_REGISTRATION && nowMs >= retryAtMs && !shutdown.isStarted()) {
            queryRegistration(nowMs, effects);
        }
        boolean isStarting = !shutdown.isStarted() && phase != Phase.FAILED && !isLive;
        if (isStarting && nowMs >= nextNoticeMs) {
            nextNoticeMs = nowMs + settings.noticeIntervalMs();
            effects.add(new LifecycleEffect.LogWaiting(waitingFor, nowMs - waitingSinceMs));
        }
    }

    /// Sends the reports that are due. Each is retried until the controller has received it.
    private void sendDueReports(long nowMs, List<LifecycleEffect> effects) {
        boolean isJoining = phase == Phase.REGISTERED && hasAppliedRegistration();
        if (!(isStreaming || isJoining) || phase == Phase.FAILED) {
            return;
        }
        var due = logEndReporter.pollDuePartitions(nowMs);
        if (!due.isEmpty()) {
            effects.add(new LifecycleEffect.ReadLogEnds(due));
        }
        faults.pollReport(nowMs)
                .ifPresent(
                        report ->
                                effects.add(
                                        calls.register(
                                                report,
                                                new PendingControllerCalls.Purpose.FaultReport(),
                                                nowMs)));
        for (var directoryId : failedDirectories) {
            boolean isDue = nowMs >= nextFailureReportMs;
            if (isDue && reportingDirectories.add(directoryId)) {
                var report =
                        new ControllerCommand.ReportFailedDirectory(
                                template.nodeId(), template.incarnation(), directoryId);
                var purpose = new PendingControllerCalls.Purpose.DirectoryFailure(directoryId);
                effects.add(calls.register(report, purpose, nowMs));
            }
        }
        requests.dispatch(calls, nowMs, effects);
    }

    private boolean isRegistered() {
        return phase == Phase.REGISTERED || phase == Phase.JOINED;
    }

    private static String describe(CommandOutcome outcome) {
        return switch (outcome) {
            case CommandOutcome.Committed(var result, _) ->
                    "unexpected response from the controller: " + result;
            case CommandOutcome.Rejected(var rejection, _) -> rejection.message();
            case CommandOutcome.NotController _ -> "no active controller is known yet";
            case CommandOutcome.Unknown(var reason) ->
                    "the outcome of the request to the controller is unknown: " + reason;
        };
    }
}
