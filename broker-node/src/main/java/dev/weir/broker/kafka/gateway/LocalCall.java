// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.gateway.Relay.Reply;

import io.netty.channel.EventLoop;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// A [KafkaCall] that captures the handler's response instead of sending it to the client.
///
/// In gateway mode, a node splits a client's request, serves one part itself, and relays the other
/// parts to other nodes. The regular handler serves the local part through this class, so that its
/// response can be merged with the responses of the other nodes.
///
/// @param result the future for the handler's response, completed on the event loop. Cancelling it
///   runs the callbacks that the handler has registered for a client disconnect
record LocalCall<R>(KafkaCall outer, RequestContext caller, CompletableFuture<Reply<R>> result)
        implements KafkaCall {

    @Override
    public String clientId() {
        return outer.clientId();
    }

    @Override
    public boolean isJavaClient() {
        return outer.isJavaClient();
    }

    @Override
    public void setJavaClient(boolean isJavaClient) {
        outer.setJavaClient(isJavaClient);
    }

    @Override
    public short version() {
        return outer.version();
    }

    @Override
    @SuppressWarnings("unchecked") // The handler of the API responds with an R.
    public void respond(ApiMessage response, Runnable onSent) {
        runOnEventLoop(
                () -> {
                    if (!result.complete(new Reply<>((R) response, onSent))) {
                        onSent.run();
                    }
                });
    }

    @Override
    public void completeWithoutResponse() {
        disconnect("completed without a response");
    }

    @Override
    public void disconnect(String reason) {
        runOnEventLoop(() -> result.cancel(false));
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
        var _ =
                result.whenComplete(
                        (_, cancellation) -> {
                            if (cancellation != null) {
                                action.run();
                            }
                        });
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
    public long connectionNumber() {
        return outer.connectionNumber();
    }

    @Override
    public <V extends AutoCloseable> V connectionAttribute(Class<V> type, Supplier<V> factory) {
        return outer.connectionAttribute(type, factory);
    }
}
