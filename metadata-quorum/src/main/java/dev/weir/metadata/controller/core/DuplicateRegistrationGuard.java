// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.Endpoint;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.controller.core.ControllerEvent.CommandReceived;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.record.BrokerRegistration;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/// Prevents a registration from taking the node id or an address of a running process (ADR 0025).
///
/// A *holder* is a registered process that has the node id or an address of the new process. Unless
/// the holder is known to be gone, the registration waits for a probe that asks the holder's
/// internal endpoint which process listens there. The first matching row applies.
///
/// | evidence | verdict |
/// |---|---|
/// | the holder responds to the probe | reject |
/// | it has sent heartbeats for the takeover delay since the first attempt | reject |
/// | it has a session, which may be that of a dead process | retry |
/// | the connection is refused, or another process responds | admit |
/// | it has had no session for the takeover delay | admit |
/// | none of these | retry |
///
/// Time is counted in ticks, so a pause of the controller does not count as evidence.
///
/// Addresses are compared as text, ignoring case, so two host names for one address are not
/// detected.
///
/// Not thread-safe. Holds one entry per registered broker and at most [#MAX_ATTEMPTS] waiting
/// registrations.
final class DuplicateRegistrationGuard {

    /// The takeover delay, in session timeouts.
    static final int TAKEOVER_SESSIONS = 5;

    static final int MAX_ATTEMPTS = 1_024;

    /// The decision on a registration whose probe has finished.
    sealed interface Verdict {

        /// The holder is gone. The command is decided again, because there may be other holders.
        record Admit(CommandReceived received) implements Verdict {}

        /// The holder may be running. The new process should try again.
        record Retry(long commandId, CommandRejection rejection) implements Verdict {}

        /// The holder is running. The new process must exit.
        record Reject(long commandId, int nodeId, CommandRejection rejection) implements Verdict {}
    }

    /// This controller's observations of one registered process.
    private static final class Liveness {
        private final UUID incarnation;
        private boolean hasSession;

        /// When `hasSession` last changed, or the process last responded without a session.
        private long sinceMs;

        private long lastHeartbeatMs;
        private boolean isGone;

        private Liveness(UUID incarnation, long sinceMs) {
            this.incarnation = incarnation;
            this.sinceMs = sinceMs;
        }
    }

    private record Attempt(
            CommandReceived received, RegisterBroker command, BrokerRegistration holder) {}

    private final long tickMs;
    private final long takeoverDelayMs;
    private final TreeMap<Integer, Liveness> processes = new TreeMap<>();
    private final TreeMap<Long, Attempt> attemptsByProbeId = new TreeMap<>();
    private final LinkedHashMap<UUID, Long> firstAttemptMsByIncarnation = new LinkedHashMap<>();
    private long elapsedMs;
    private long lastProbeId;

    DuplicateRegistrationGuard(ControllerSettings settings) {
        tickMs = settings.tickMs();
        takeoverDelayMs = TAKEOVER_SESSIONS * settings.sessionTimeoutMs();
    }

    /// Discards all observations, because the controller is no longer active.
    ///
    /// @return the ids of the commands that were waiting for a probe
    List<Long> clear() {
        var waiting =
                attemptsByProbeId.values().stream().map(a -> a.received().commandId()).toList();
        attemptsByProbeId.clear();
        firstAttemptMsByIncarnation.clear();
        processes.clear();
        return waiting;
    }

    /// Advances time by one tick.
    ///
    /// @param live the node ids whose registered process has a session
    void tick(BrokersImage brokers, Set<Integer> live) {
        elapsedMs += tickMs;
        processes.keySet().retainAll(brokers.byId().keySet());
        brokers.all().forEach(broker -> observe(broker.registration(), live));
    }

    /// Records a heartbeat. Heartbeats from unregistered processes are ignored.
    void onHeartbeat(int nodeId, UUID incarnation) {
        var liveness = processes.get(nodeId);
        if (liveness != null && liveness.incarnation.equals(incarnation)) {
            liveness.lastHeartbeatMs = elapsedMs;
        }
    }

    /// Records that the port of a process refused a connection after its stream had closed. This
    /// lets an ordinary restart register without another probe.
    void onConnectionRefused(int nodeId, UUID incarnation) {
        var liveness = new Liveness(incarnation, elapsedMs);
        liveness.isGone = true;
        processes.put(nodeId, liveness);
    }

    /// Holds a registration back if it conflicts with a process that may be running.
    ///
    /// @return the probe to send, or a `BUSY` reply if too many registrations wait; empty if the
    ///   command can be decided now
    Optional<ControllerEffect> intercept(
            CommandReceived received, BrokersImage brokers, Set<Integer> live) {
        if (!(received.command() instanceof RegisterBroker command)
                || RegisterBrokerDecider.isRepeatedOrStale(command, brokers)) {
            return Optional.empty();
        }
        var own = brokers.broker(command.nodeId()).stream();
        return Stream.concat(own, brokers.all().stream())
                .map(broker -> broker.registration())
                .filter(holder -> conflicts(command, holder))
                .filter(holder -> !observe(holder, live).isGone)
                .findFirst()
                .map(holder -> probe(new Attempt(received, command, holder)));
    }

    private ControllerEffect probe(Attempt attempt) {
        if (attemptsByProbeId.size() >= MAX_ATTEMPTS) {
            var busy =
                    new CommandRejection(
                            Code.BUSY,
                            "too many broker registrations are waiting for the controller; retry"
                                    + " later");
            return new ControllerEffect.Reply(
                    attempt.received().commandId(), new CommandOutcome.Rejected(busy, 0));
        }
        firstAttemptMsByIncarnation.putIfAbsent(attempt.command().incarnation(), elapsedMs);
        if (firstAttemptMsByIncarnation.size() > MAX_ATTEMPTS) {
            firstAttemptMsByIncarnation.pollFirstEntry();
        }
        attemptsByProbeId.put(++lastProbeId, attempt);
        return new ControllerEffect.Identify(lastProbeId, attempt.holder().internalEndpoint());
    }

    /// Evaluates the result of a probe.
    ///
    /// @return empty if no registration waits for this probe
    Optional<Verdict> onProbeFinished(
            long probeId, IdentityProbeResult occupant, BrokersImage brokers, Set<Integer> live) {
        return Optional.ofNullable(attemptsByProbeId.remove(probeId))
                .map(attempt -> verdict(attempt, occupant, brokers, live));
    }

    private Verdict verdict(
            Attempt attempt,
            IdentityProbeResult occupant,
            BrokersImage brokers,
            Set<Integer> live) {
        var holder = attempt.holder();
        if (brokers.broker(holder.nodeId())
                .filter(b -> b.registration().equals(holder))
                .isEmpty()) {
            return new Verdict.Admit(attempt.received());
        }
        var liveness = observe(holder, live);
        if (occupant.equals(new IdentityProbeResult.Broker(holder.incarnation()))) {
            if (!liveness.hasSession) {
                liveness.sinceMs = elapsedMs;
            }
            return reject(attempt);
        }
        if (liveness.hasSession) {
            long firstAttemptMs =
                    firstAttemptMsByIncarnation.getOrDefault(
                            attempt.command().incarnation(), elapsedMs);
            // The session of a dead process can outlast the delay on an overloaded controller.
            long overlapMs = liveness.lastHeartbeatMs - Math.max(firstAttemptMs, liveness.sinceMs);
            return overlapMs >= takeoverDelayMs ? reject(attempt) : retry(attempt);
        }
        boolean isEndpointReleased = !(occupant instanceof IdentityProbeResult.Unknown);
        if (isEndpointReleased || elapsedMs - liveness.sinceMs >= takeoverDelayMs) {
            liveness.isGone = true;
            return new Verdict.Admit(attempt.received());
        }
        return retry(attempt);
    }

    private Liveness observe(BrokerRegistration process, Set<Integer> live) {
        var liveness = processes.get(process.nodeId());
        if (liveness == null || !liveness.incarnation.equals(process.incarnation())) {
            liveness = new Liveness(process.incarnation(), elapsedMs);
            processes.put(process.nodeId(), liveness);
        }
        if (liveness.hasSession != live.contains(process.nodeId())) {
            liveness.hasSession = !liveness.hasSession;
            liveness.sinceMs = elapsedMs;
            liveness.isGone = false;
        }
        return liveness;
    }

    private static boolean conflicts(RegisterBroker command, BrokerRegistration holder) {
        return holder.nodeId() == command.nodeId()
                || uses(holder, command.clientEndpoint())
                || uses(holder, command.internalEndpoint());
    }

    private static boolean uses(BrokerRegistration holder, Endpoint endpoint) {
        return isSame(holder.clientEndpoint(), endpoint)
                || isSame(holder.internalEndpoint(), endpoint);
    }

    private static boolean isSame(Endpoint a, Endpoint b) {
        return a.port() == b.port() && a.host().equalsIgnoreCase(b.host());
    }

    /// Uses `BUSY` because nodes of every version retry after it.
    private Verdict retry(Attempt attempt) {
        var message =
                "%s is registered by node %d at %s, which may still be running; waiting until it has stopped or has been unreachable for %d ms"
                        .formatted(
                                conflictingSetting(attempt),
                                attempt.holder().nodeId(),
                                attempt.holder().internalEndpoint(),
                                takeoverDelayMs);
        return new Verdict.Retry(
                attempt.received().commandId(), new CommandRejection(Code.BUSY, message));
    }

    private static Verdict reject(Attempt attempt) {
        var command = attempt.command();
        var holder = attempt.holder();
        var rejection =
                holder.nodeId() == command.nodeId()
                        ? duplicateNodeId(command, holder)
                        : new CommandRejection(
                                Code.DUPLICATE_ADDRESS,
                                "%s of node %d is already used by node %d, which is running. Each node needs its own address: correct the setting on the node that has the wrong one, and restart that node"
                                        .formatted(
                                                conflictingSetting(attempt),
                                                command.nodeId(),
                                                holder.nodeId()));
        return new Verdict.Reject(attempt.received().commandId(), command.nodeId(), rejection);
    }

    private static CommandRejection duplicateNodeId(
            RegisterBroker command, BrokerRegistration holder) {
        boolean isClone = command.directories().stream().anyMatch(holder.directories()::contains);
        return new CommandRejection(
                Code.DUPLICATE_NODE_ID,
                "node.id=%d is in use by a running node at %s; the rejected process has the address %s and %s"
                        .formatted(
                                command.nodeId(),
                                holder.internalEndpoint(),
                                command.internalEndpoint(),
                                isClone
                                        ? "a copy of that node's data directory"
                                        : "a different data directory"));
    }

    /// Returns the conflicting setting of the new process as `key=value`.
    private static String conflictingSetting(Attempt attempt) {
        var command = attempt.command();
        if (attempt.holder().nodeId() == command.nodeId()) {
            return "node.id=" + command.nodeId();
        }
        return uses(attempt.holder(), command.clientEndpoint())
                ? "advertised.address=" + command.clientEndpoint()
                : "internal.advertised.address=" + command.internalEndpoint();
    }
}
