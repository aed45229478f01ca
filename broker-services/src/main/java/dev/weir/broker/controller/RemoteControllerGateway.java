// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.ControllerCommand;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;

/// The way to the active controller, wherever it is: on this node while it leads, else on the node
/// that is believed to.
///
/// **Threading:** any thread; one timer thread of its own repeats and reconnects.
///
/// **Bound:** [#MAX_IN_FLIGHT_COMMANDS] commands under way; more are refused as busy.
public final class RemoteControllerGateway implements ControllerGateway, AutoCloseable {

    /// Commands under way at a time.
    static final int MAX_IN_FLIGHT_COMMANDS = 8_192;

    private final ControllerLocator locator;
    private final ScheduledThreadPoolExecutor timer;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final CopyOnWriteArrayList<RemoteBrokerSession> sessions = new CopyOnWriteArrayList<>();

    /// @param locator how controllers are reached
    public RemoteControllerGateway(ControllerLocator locator) {
        this.locator = locator;
        this.timer = new ScheduledThreadPoolExecutor(1, new NamedThreadFactory("controller-way"));
        timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        timer.setRemoveOnCancelPolicy(true);
    }

    @Override
    public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
        if (inFlight.incrementAndGet() > MAX_IN_FLIGHT_COMMANDS) {
            inFlight.decrementAndGet();
            return CompletableFuture.completedStage(
                    new CommandOutcome.Rejected(
                            new CommandRejection(
                                    CommandRejection.Code.BUSY,
                                    "too many commands are on their way from this node"),
                            0));
        }
        var request = new ControllerRequest(locator, timer, command, timeout);
        var result = request.start();
        return result.whenComplete((_, _) -> inFlight.decrementAndGet());
    }

    @Override
    public BrokerSession openSession(int nodeId, UUID incarnation) {
        var session =
                new RemoteBrokerSession(locator, timer, nodeId, incarnation, sessions::remove);
        sessions.add(session);
        session.start();
        return session;
    }

    /// The leader may be another one: a new controller activated, or the leader of the quorum
    /// changed. Sessions move at once. Any thread, also the one that applies metadata.
    public void onPossibleLeaderChange() {
        sessions.forEach(RemoteBrokerSession::checkConnection);
    }

    /// Ends all sessions; commands under way hear [CommandOutcome.Unknown]. Idempotent.
    @Override
    public void close() {
        sessions.forEach(RemoteBrokerSession::close);
        timer.shutdown();
    }
}
