// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.gateway.Question.Reply;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.security.Caller;

import io.netty.channel.EventLoop;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The part of a request that this node answers itself.
final class InnerCall implements Call {

    private final Call outer;
    private final Consumer<Reply> then;
    private final AtomicBoolean isAnswered = new AtomicBoolean();

    /// Guarded by itself.
    private final List<Runnable> onDisconnected = new ArrayList<>(1);

    private boolean isCancelled;

    /// @param then told on the connection's event loop
    InnerCall(Call outer, Consumer<Reply> then) {
        this.outer = outer;
        this.then = then;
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
    public Caller caller() {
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
    public void answer(ApiMessage response, Runnable afterwards) {
        if (isAnswered.compareAndSet(false, true)) {
            outer.onLoop(() -> then.accept(new Reply.Answered(response, afterwards)));
        } else {
            afterwards.run();
        }
    }

    @Override
    public void end() {
        disconnect("no answer");
    }

    @Override
    public void disconnect(String why) {
        if (isAnswered.compareAndSet(false, true)) {
            outer.onLoop(() -> then.accept(new Reply.Lost(true)));
        }
    }

    @Override
    public void bytesReleased() {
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
    public void inOrder(boolean isHeavy, Runnable work) {
        outer.inOrder(isHeavy, work);
    }

    @Override
    public void blocking(Runnable work) {
        outer.blocking(work);
    }

    @Override
    public void onDisconnected(Runnable action) {
        boolean isLate;
        synchronized (onDisconnected) {
            isLate = isCancelled;
            if (!isLate) {
                onDisconnected.add(action);
            }
        }
        if (isLate) {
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
    public void onLoop(Runnable task) {
        outer.onLoop(task);
    }

    @Override
    public EventLoop loop() {
        return outer.loop();
    }

    @Override
    public <T extends AutoCloseable> T ofConnection(Class<T> type, Supplier<T> maker) {
        return outer.ofConnection(type, maker);
    }
}
