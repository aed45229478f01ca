// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.gateway.NodeRequest.Reply;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.security.RequestContext;

import io.netty.channel.EventLoop;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The part of a request that this node answers itself.
final class GatewayLocalCall implements KafkaCall {

    private final KafkaCall outer;
    private final Consumer<Reply> onReply;
    private final AtomicBoolean isCompleted = new AtomicBoolean();

    /// Guarded by itself.
    private final List<Runnable> onDisconnected = new ArrayList<>(1);

    private boolean isCancelled;

    /// @param onReply told on the connection's event loop
    GatewayLocalCall(KafkaCall outer, Consumer<Reply> onReply) {
        this.outer = outer;
        this.onReply = onReply;
    }

    /// Nobody waits for the answer any more.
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
        disconnect("no answer");
    }

    @Override
    public void disconnect(String reason) {
        if (isCompleted.compareAndSet(false, true)) {
            outer.runOnEventLoop(() -> onReply.accept(new Reply.Lost(true)));
        }
    }

    @Override
    public void releaseRequestMemory() {
        // Other parts of the request may still need theirs.
    }

    @Override
    public boolean tryReserve(long serializedBytes) {
        return outer.tryReserve(serializedBytes);
    }

    @Override
    public FetchMemory fetchMemory() {
        return outer.fetchMemory();
    }

    @Override
    public FetchMemory.Lease leaseFetchMemory() {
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
        // Either may be what comes; the action's second run finds nothing to do.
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
