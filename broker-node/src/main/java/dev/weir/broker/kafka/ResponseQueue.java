// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;

/// Sends the responses of a Kafka connection in request order, as the protocol requires. A response
/// that completes early waits for those before it.
///
/// Not thread-safe: used only on the connection's event loop.
final class ResponseQueue {

    private final ArrayDeque<Slot> pending = new ArrayDeque<>();

    /// Guards against reentrancy. The channel may become writable between the parts of one response
    /// and complete the next response, which must then wait.
    private boolean isWriting;

    /// The position of one response in the queue.
    static final class Slot {

        private @Nullable List<ByteBuf> parts;
        private Runnable onSent = () -> {};
        private boolean isReady;
    }

    /// Reserves the slot for the next request's response.
    Slot add() {
        var slot = new Slot();
        pending.add(slot);
        return slot;
    }

    /// Returns the number of pending responses, including one that is being written.
    int size() {
        return pending.size() + (isWriting ? 1 : 0);
    }

    /// Fills a slot and writes all responses that are ready at the head of the queue.
    ///
    /// @param parts empty if the request gets no response; the slot still waits for earlier ones
    /// @param onSent run when the response has been sent or dropped
    void complete(ChannelHandlerContext ctx, Slot slot, List<ByteBuf> parts, Runnable onSent) {
        slot.parts = parts;
        slot.onSent = onSent;
        slot.isReady = true;
        if (isWriting) {
            return;
        }
        boolean isWritten = false;
        for (var next = pending.peek(); next != null && next.isReady; next = pending.peek()) {
            pending.remove();
            isWriting = true;
            isWritten |= write(ctx, next);
            isWriting = false;
        }
        if (isWritten) {
            ctx.flush();
        }
    }

    private static boolean write(ChannelHandlerContext ctx, Slot slot) {
        var parts = slot.parts;
        if (parts == null || parts.isEmpty()) {
            slot.onSent.run();
            return false;
        }
        int last = parts.size() - 1;
        for (int i = 0; i < last; i++) {
            var _ = ctx.write(parts.get(i), ctx.voidPromise());
        }
        var onSent = slot.onSent;
        ctx.write(parts.get(last)).addListener(_ -> onSent.run());
        return true;
    }

    /// Drops all pending responses after the connection has closed.
    void discardAll() {
        for (var slot = pending.poll(); slot != null; slot = pending.poll()) {
            if (slot.isReady) {
                if (slot.parts != null) {
                    slot.parts.forEach(ByteBuf::release);
                }
                slot.onSent.run();
            }
        }
    }
}
