// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.gateway.NodeRequest.Reply;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.security.RequestContext;

import io.netty.channel.EventLoop;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A [KafkaCall] that lets a node in gateway mode run part of a client's request on its own
/// handlers. The response goes to a callback, to be merged with the other nodes' responses, instead
/// of to the client.
final class GatewayLocalCall implements KafkaCall {

    private final KafkaCall outer;
    private final Consumer<Reply> onReply;
    private final AtomicBoolean isCompleted = new AtomicBoolean();

    /// The actions to run on cancellation. Guarded by its own monitor.
    private final List<Runnable> onDisconnected = new ArrayList<>(1);

    private boolean isCancelled;

    /// Creates a call that is part of `outer`.
    ///
    /// @param onReply called at most once, on the connection's event loop
    GatewayLocalCall(KafkaCall outer, Consumer<Reply> onReply) {
        this.outer = outer;
        this.onReply = onReply;
    }

    /// Signals to the handler that the response is no longer needed, by running its disconnect
    /// actions.
    void cancel() {
        List<Runnable> actions;
        synchronized (onDisconnected) {
            isCancelled = true;
            actions = List.copyOf(onDisconnected);
            onDisconnected.clear();
        }
        actions.forEach(Runnable::run);
    }

    @Override
    public RequestContext caller() {
        return outer.caller();
    }

    @Override
    public String clientId() {
        return outer.clientId();
    }

    @Override
    public short version() {
        return outer.version();
    }

    @Override
    public void respond(ApiMessage response, Runnable onSent) {
        if (isCompleted.compareAndSet(false, true)) {
            outer.runOnEventLoop(() -> onReply.accept(new Reply.Received(response, onSent)));
        } else {
            onSent.run();
        }
    }

    @Override
    public void completeWithoutResponse() {
        disconnect("completed without a response");
    }

    @Override
    public void disconnect(String reason) {
        if (isCompleted.compareAndSet(false, true)) {
            outer.runOnEventLoop(() -> onReply.accept(new Reply.Lost(true)));
        }
    }

    @Override
    public void releaseRequestMemory() {
        // Do nothing, because other parts of the request may still use the memory.
    }

    @Override
    public boolean tryReserve(long serializedBytes) {
        return outer.tryReserve(serializedBytes);
    }

    @Override
    public FetchMemoryLimiter fetchMemory() {
        return outer.fetchMemory();
    }

    @Override
    public FetchMemoryLimiter.Lease leaseFetchMemory() {
        return outer.leaseFetchMemory();
    }

    @Override
    public void runInOrder(boolean isHeavy, Runnable work) {
        outer.runInOrder(isHeavy, work);
    }

    @Override
    public void runBlocking(Runnable work) {
        outer.runBlocking(work);
    }

    @Override
    public void onDisconnected(Runnable action) {
        boolean isAlreadyCancelled;
        synchronized (onDisconnected) {
            isAlreadyCancelled = isCancelled;
            if (!isAlreadyCancelled) {
                onDisconnected.add(action);
            }
        }
        if (isAlreadyCancelled) {
            action.run();
        }
    }

    @Override
    public void onStopping(Runnable action) {
        // Cancellation or shutdown may come first. Running the action a second time has no effect.
        onDisconnected(action);
        outer.onStopping(action);
    }

    @Override
    public void runOnEventLoop(Runnable task) {
        outer.runOnEventLoop(task);
    }

    @Override
    public EventLoop eventLoop() {
        return outer.eventLoop();
    }

    @Override
    public <T extends AutoCloseable> T connectionAttribute(Class<T> type, Supplier<T> factory) {
        return outer.connectionAttribute(type, factory);
    }
}
