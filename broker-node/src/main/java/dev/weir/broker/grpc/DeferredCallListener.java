// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A placeholder listener for a gRPC call whose handler has not started yet. It holds the call's
/// events until the handler starts. It never has to hold a message, because gRPC delivers messages
/// only when the handler requests them.
///
/// Not thread-safe: confined to the call's event loop.
final class DeferredCallListener<Q> extends ServerCall.Listener<Q> {

    private static final Logger LOG = LoggerFactory.getLogger(DeferredCallListener.class);

    private final ServerCall<Q, ?> call;
    private final ArrayDeque<Consumer<ServerCall.Listener<Q>>> events = new ArrayDeque<>();
    private ServerCall.@Nullable Listener<Q> delegate;
    private boolean isCancelled;

    DeferredCallListener(ServerCall<Q, ?> call) {
        this.call = call;
    }

    /// Starts the handler, unless the call has been cancelled, and passes it the events so far.
    void start(Supplier<ServerCall.Listener<Q>> handler) {
        if (isCancelled) {
            return;
        }
        ServerCall.Listener<Q> started = new ServerCall.Listener<>() {};
        try {
            started = handler.get();
            // Handling an event may add further ones.
            for (var event = events.poll(); event != null; event = events.poll()) {
                event.accept(started);
            }
        } catch (RuntimeException | Error e) {
            LOG.error(
                    "Failed to handle gRPC call {}",
                    call.getMethodDescriptor().getFullMethodName(),
                    e);
            call.close(
                    Status.UNKNOWN.withDescription("Application error processing RPC"),
                    new Metadata());
        } finally {
            events.clear();
            delegate = started;
        }
    }

    @Override
    public void onMessage(Q message) {
        deliver(listener -> listener.onMessage(message));
    }

    @Override
    public void onHalfClose() {
        deliver(ServerCall.Listener::onHalfClose);
    }

    @Override
    public void onCancel() {
        isCancelled = true;
        deliver(ServerCall.Listener::onCancel);
    }

    @Override
    public void onComplete() {
        deliver(ServerCall.Listener::onComplete);
    }

    @Override
    public void onReady() {
        deliver(ServerCall.Listener::onReady);
    }

    private void deliver(Consumer<ServerCall.Listener<Q>> event) {
        if (delegate == null) {
            events.add(event);
        } else {
            event.accept(delegate);
        }
    }
}
