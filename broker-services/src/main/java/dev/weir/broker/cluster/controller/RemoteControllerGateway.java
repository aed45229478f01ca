// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.broker.foundation.metadata.CommandCombiner;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.ControllerCommand;

import java.time.Duration;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;

/// A [ControllerGateway] that routes commands and heartbeats to the active controller: directly if
/// this node is the quorum leader, otherwise over gRPC.
///
/// Thread-safe. A dedicated timer thread runs retries and reconnects. At most
/// [#MAX_IN_FLIGHT_COMMANDS] commands can be in flight; further commands are rejected as busy.
public final class RemoteControllerGateway implements ControllerGateway, AutoCloseable {

    static final int MAX_IN_FLIGHT_COMMANDS = 8_192;

    private final ControllerLocator locator;
    private final CommandCombiner combiner = new CommandCombiner();
    private final ScheduledThreadPoolExecutor timer;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final CopyOnWriteArrayList<BrokerHeartbeatSender> sessions =
            new CopyOnWriteArrayList<>();

    public RemoteControllerGateway(ControllerLocator locator) {
        this.locator = locator;
        this.timer =
                new ScheduledThreadPoolExecutor(1, new NamedThreadFactory("controller-gateway"));
        timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        timer.setRemoveOnCancelPolicy(true);
    }

    @Override
    public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
        // This node's ISR changes come in bursts. The commands of clients are already combined.
        return command.sender().isPresent()
                ? combiner.submit(command, timeout, this::send)
                : send(command, timeout);
    }

    private CompletionStage<CommandOutcome> send(ControllerCommand command, Duration timeout) {
        if (inFlight.incrementAndGet() > MAX_IN_FLIGHT_COMMANDS) {
            inFlight.decrementAndGet();
            return CompletableFuture.completedStage(
                    new CommandOutcome.Rejected(
                            new CommandRejection(
                                    CommandRejection.Code.BUSY,
                                    "too many controller commands are in flight from this node;"
                                            + " retry later"),
                            0));
        }
        var request = new RetryingControllerCall(locator, this::leader, timer, command, timeout);
        var result = request.start();
        return result.whenComplete((_, _) -> inFlight.decrementAndGet());
    }

    /// Returns the quorum leader that this node knows, or else the one that a session discovered. A
    /// voter with a hung disk learns of no new leader, but must still report its faulty replicas.
    private OptionalInt leader() {
        var known = locator.leader().get();
        return known.isPresent()
                ? known
                : sessions.stream()
                        .flatMapToInt(session -> session.discoveredLeader().stream())
                        .findFirst();
    }

    @Override
    public BrokerSession openSession(int nodeId, UUID incarnation) {
        var session =
                new BrokerHeartbeatSender(locator, timer, nodeId, incarnation, sessions::remove);
        sessions.add(session);
        session.start();
        return session;
    }

    /// Makes all sessions check their target immediately, after a controller activation or a change
    /// of the quorum leader. Thread-safe, and may be called on the thread that applies metadata.
    public void onPossibleLeaderChange() {
        sessions.forEach(BrokerHeartbeatSender::checkConnection);
    }

    /// Closes all sessions and stops retries. Commands in flight may end as
    /// [CommandOutcome.Unknown]. Idempotent.
    @Override
    public void close() {
        sessions.forEach(BrokerHeartbeatSender::close);
        timer.shutdown();
    }
}
