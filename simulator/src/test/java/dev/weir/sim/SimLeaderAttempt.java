// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.sim.SimRoutedRequest.Kind;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;

/// Models one attempt in [LeaderSearchSimulation] to send a request from the routing node to a
/// presumed leader and get the response. The attempt continues after the router has abandoned it,
/// like a request that is already on the network.
final class SimLeaderAttempt {

    /// Receives the events of an attempt.
    interface Listener {

        /// Called when the node has applied the request.
        void onApplied();

        /// Called when the node starts to serve a stream.
        void onServed(SimLeaderAttempt attempt);

        /// Called when the result reaches the routing node.
        ///
        /// @param failure null if the request succeeded
        void onEnded(SimLeaderAttempt attempt, @Nullable Throwable failure);
    }

    final Leadership.Leader leader;

    private final LeaderSearchSimulation simulation;
    private final SimulationEngine engine;
    private final Kind kind;
    private final Listener listener;
    private final int node;

    /// The result of the execution on the node.
    private final CompletableFuture<Integer> execution = new CompletableFuture<>();

    private boolean isStarted;
    private boolean isHeld;
    private boolean isEnded;

    SimLeaderAttempt(
            LeaderSearchSimulation simulation,
            Kind kind,
            Leadership.Leader leader,
            Listener listener) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.kind = kind;
        this.leader = leader;
        this.listener = listener;
        this.node = leader.nodeId();
    }

    boolean isLocal() {
        return node == LeaderSearchSimulation.ROUTING_NODE;
    }

    void send() {
        if (simulation.isDown(node)) {
            endAfter(engine.pick(1, 1, 1_000), new PeerUnavailableException(node, "down", false));
        } else {
            engine.schedule(1 + engine.nextInt(8), "request", this::onArrived);
        }
    }

    private void onArrived() {
        long hangsMs = simulation.hangsForMs(node);
        if (isEnded) {
            return;
        }
        if (hangsMs > 0) {
            engine.schedule(hangsMs, "request", this::onArrived);
            return;
        }
        var result = isLocal() ? execute() : executeForwarded();
        var _ =
                result.whenComplete(
                        (_, failure) -> {
                            boolean isLost = !isLocal() && engine.nextInt(20) == 0;
                            endAfter(1 + engine.nextInt(8), isLost ? brokenConnection() : failure);
                        });
    }

    private CompletableFuture<Integer> executeForwarded() {
        simulation.counters().forwarded++;
        LeaderRequest<Integer> request =
                LeaderRequest.of(
                        this::execute, (other, _) -> loop("was forwarded again, to node " + other));
        return new SimRoutedRequest(RequestContext.Source.OTHER_NODE, request)
                .start(simulation.router(node), kind);
    }

    private CompletableFuture<Integer> loop(String message) {
        simulation.reportViolation("LOOP", "a request forwarded to node " + node + " " + message);
        return new CompletableFuture<>();
    }

    private CompletableFuture<Integer> execute() {
        if (isStarted) {
            return loop("was retried there");
        }
        isStarted = true;
        var known = simulation.leaderKnownTo(node);
        if (known.node() != node || known.epoch() != leader.epoch()) {
            simulation.counters().rejected++;
            reject(engine.nextInt(4) == 0 ? -1 : known.epoch());
        } else if (kind == Kind.STREAM) {
            isHeld = true;
            listener.onServed(this);
        } else if (engine.nextInt(3) == 0) {
            isHeld = true;
            engine.schedule(engine.nextInt(20_000), "apply", this::apply);
        } else {
            apply();
        }
        return execution;
    }

    private void apply() {
        if (!execution.isDone() && !isEnded) {
            listener.onApplied();
            execution.complete(0);
        }
    }

    private void reject(int epoch) {
        var error = ApiError.of(ErrorReason.NOT_LEADER, "not here");
        execution.completeExceptionally(
                new ApiException(epoch < 0 ? error : error.with("epoch", epoch)));
    }

    /// Rejects the request if the node holds it, because the node's leadership has ended.
    void onLeaderChange() {
        if (isHeld) {
            reject(simulation.leaderKnownTo(node).epoch());
        }
    }

    void onNodeDied() {
        end(brokenConnection());
    }

    private PeerUnavailableException brokenConnection() {
        return new PeerUnavailableException(node, "the connection broke", true);
    }

    private void endAfter(long delayMs, @Nullable Throwable failure) {
        engine.schedule(delayMs, "response", () -> end(failure));
    }

    private void end(@Nullable Throwable failure) {
        if (!isEnded) {
            isEnded = true;
            listener.onEnded(this, failure);
        }
    }
}
