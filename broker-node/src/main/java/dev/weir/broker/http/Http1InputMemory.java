// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.limits.connection.ReceiveBufferLimiter;
import dev.weir.broker.foundation.limits.connection.UnauthenticatedMemory;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.ResourceOwner;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpRequest;

import org.jspecify.annotations.Nullable;

/// Charges the unprocessed input of an HTTP/1 connection, which a proxy can reuse for several
/// users.
///
/// From the end of its headers until its login, a request is charged to [UnauthenticatedMemory].
/// Its user is then charged until the next request's headers are complete. A proxy forwards only
/// complete headers, so its other clients cannot occupy that user's memory.
///
/// Not thread-safe: its state is confined to the connection's event loop.
public final class Http1InputMemory {

    private final Channel channel;
    private final MemoryBudget budget;
    private final UnauthenticatedMemory unauthenticated;
    private final ReceiveBufferLimiter buffers;
    private @Nullable MemoryBudget share;
    private UnauthenticatedMemory.@Nullable Charge beforeLogin;

    Http1InputMemory(Channel channel, MemoryBudget budget, UnauthenticatedMemory unauthenticated) {
        this.channel = channel;
        this.budget = budget;
        this.unauthenticated = unauthenticated;
        var owner = ConnectionSlot.of(channel).inputOwner();
        this.share = owner == null ? null : budget.forOwner(owner);
        this.buffers = ReceiveBufferLimiter.install(channel, () -> share, () -> 0);
        channel.closeFuture().addListener(_ -> release());
    }

    void onRequest(HttpRequest request) {
        release();
        var client = HttpProtocol.forwardedClient(request);
        beforeLogin = unauthenticated.newCharge(channel, () -> client);
    }

    void onLogin(ResourceOwner owner) {
        release();
        share = budget.forOwner(owner);
    }

    /// Sets the size of the input. Returns false if it has grown and does not fit.
    boolean tryUpdate(long bytes) {
        return beforeLogin == null
                ? buffers.update(bytes)
                : beforeLogin.trySet(bytes + buffers.incompleteRecordBytes());
    }

    private void release() {
        buffers.release();
        if (beforeLogin != null) {
            beforeLogin.release();
            beforeLogin = null;
        }
    }
}
