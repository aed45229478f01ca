// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;

/// The answers that a connection owes, in the order of its requests. One that is ready waits for
/// those before it: clients close a connection that answers out of order.
///
/// **Threading:** the connection's event loop.
final class ResponseQueue {

    private final ArrayDeque<Slot> pending = new ArrayDeque<>();

    /// One answer is being written. A connection may find room again between its parts, and have
    /// the next answer ready: that one has to wait.
    private boolean isWriting;

    /// The place of one answer.
    static final class Slot {

        private @Nullable List<ByteBuf> parts;
        private Runnable onSent = () -> {};
        private boolean isReady;
    }

    /// The next request's place.
    Slot add() {
        var slot = new Slot();
        pending.add(slot);
        return slot;
    }

    /// How many are owed, with one that is being written.
    int size() {
        return pending.size() + (isWriting ? 1 : 0);
    }

    /// An answer is ready: it leaves now, or with those before it.
    ///
    /// @param parts empty: there is none, but the place is kept until those before it are answered
    /// @param onSent run when it has left, or never will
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

    /// The connection is gone: nothing leaves any more.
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
