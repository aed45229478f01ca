// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.Heartbeat;

import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// A fake controller that records commands, sessions and heartbeats. It commits commands while
/// `isActive` is set, and otherwise responds with `NotController`.
final class ScriptedController implements ControllerGateway {

    final List<ControllerCommand> commands = new CopyOnWriteArrayList<>();
    final AtomicInteger sessions = new AtomicInteger();
    final AtomicInteger heartbeats = new AtomicInteger();
    volatile Heartbeat lastHeartbeat = Heartbeat.of(0, 0);
    volatile boolean isActive;
    volatile boolean isUnresponsive;
    volatile long delayMs;

    @Override
    public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
        if (!isActive) {
            return CompletableFuture.completedStage(
                    new CommandOutcome.NotController(OptionalInt.empty()));
        }
        commands.add(command);
        return isUnresponsive
                ? new CompletableFuture<>()
                : new CompletableFuture<CommandOutcome>()
                        .completeOnTimeout(
                                new CommandOutcome.Committed(new CommandResult.Done(), 0),
                                delayMs,
                                TimeUnit.MILLISECONDS);
    }

    @Override
    public BrokerSession openSession(int nodeId, UUID incarnation) {
        sessions.incrementAndGet();
        return new BrokerSession() {
            private boolean isClosed;

            @Override
            public void heartbeat(Heartbeat heartbeat) {
                lastHeartbeat = heartbeat;
                heartbeats.incrementAndGet();
            }

            @Override
            public void close() {
                if (!isClosed) {
                    isClosed = true;
                    sessions.decrementAndGet();
                }
            }
        };
    }
}
