// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;

import java.util.concurrent.TimeUnit;

/// Chooses the size of one gRPC call's HTTP/2 flow-control window. The window is the amount of data
/// that the node may have to buffer while the call's handler is not reading.
///
/// A window starts small, and grows when the handler reads half of it within a second. The memory
/// for a larger window is reserved in the budget that limits how much of the node's memory the
/// client may use. One window takes at most an eighth of what remains in that budget, so that the
/// client's first busy calls leave memory for later ones.
///
/// HTTP/2 cannot take back window space that it has granted, so a window shrinks only as the client
/// uses it up.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class ReceiveWindow {

    /// HTTP/2's default, which a client may use before it has seen the node's settings.
    static final int INITIAL_BYTES = Http2CodecUtil.DEFAULT_WINDOW_SIZE;

    /// Fits the five batches of 256 KiB that a producer may have in flight to one partition; with 1
    /// MiB, the producer would wait for each window update.
    static final int MAX_BYTES = 2 << 20;

    private static final int MIN_RESERVED_BYTES = 128 << 10;
    private static final int SPACE_FACTOR = 8;
    private static final long BUSY_NS = TimeUnit.SECONDS.toNanos(1);

    private final Channel channel;
    private final GrpcHttp2ConnectionHandler http2;
    private final Http2LocalFlowController flow;
    private final Http2Stream stream;
    private final MemoryBudget budget;

    /// The size to which the window is refilled while it is open.
    private int sizeBytes = INITIAL_BYTES;

    private int reservedBytes;
    private boolean isOpen = true;
    private long resizedAtBytes;
    private long resizedNs = System.nanoTime();

    ReceiveWindow(
            Channel channel,
            GrpcHttp2ConnectionHandler http2,
            Http2Stream stream,
            MemoryBudget budget) {
        this.channel = channel;
        this.http2 = http2;
        this.flow = http2.decoder().flowController();
        this.stream = stream;
        this.budget = budget;
    }

    /// Returns the size that the window has while it is open.
    int sizeBytes() {
        return sizeBytes;
    }

    /// Returns the bytes that the call can hold without a further charge.
    int reservedBytes() {
        return reservedBytes;
    }

    /// Chooses the size again each time that half of it has been read.
    ///
    /// @param readBytes all bytes that the call has read
    void onRead(long readBytes) {
        if (readBytes - resizedAtBytes < sizeBytes / 2 || isClosed()) {
            return;
        }
        long nowNs = System.nanoTime();
        int size = nowNs - resizedNs < BUSY_NS ? MAX_BYTES : sizeBytes;
        resizedAtBytes = readBytes;
        resizedNs = nowNs;
        while (size >= MIN_RESERVED_BYTES
                && !budget.hasSpace((long) SPACE_FACTOR * size - reservedBytes)) {
            size /= 2;
        }
        if (size < MIN_RESERVED_BYTES) {
            sizeBytes = INITIAL_BYTES;
        } else if (size <= reservedBytes || budget.tryAcquireWithinShare(size - reservedBytes)) {
            sizeBytes = size;
            reservedBytes = Math.max(reservedBytes, size);
        }
        apply();
    }

    /// Releases the part of the reservation that the client can no longer fill. Call it only
    /// between messages, because the reservation also covers an incomplete one.
    void releaseUnused() {
        int usableBytes =
                Math.max(sizeBytes, flow.windowSize(stream) + flow.unconsumedBytes(stream));
        int neededBytes = usableBytes > INITIAL_BYTES ? usableBytes : 0;
        if (neededBytes < reservedBytes) {
            int unusedBytes = reservedBytes - neededBytes;
            reservedBytes = neededBytes;
            budget.release(unusedBytes);
        }
    }

    /// Starts or stops refilling the window as the call's bytes are read.
    void setOpen(boolean shouldOpen) {
        if (isOpen != shouldOpen) {
            isOpen = shouldOpen;
            apply();
        }
    }

    private void apply() {
        int change = (isOpen ? sizeBytes : 0) - flow.initialWindowSize(stream);
        if (change == 0 || isClosed()) {
            return;
        }
        try {
            flow.incrementWindowSize(stream, change);
        } catch (Http2Exception e) {
            throw new IllegalStateException("cannot resize a flow-control window", e);
        }
        // Bypasses the HTTP/2 handler, whose flush could run the callbacks of other calls.
        var ctx = channel.pipeline().context(http2);
        if (ctx != null) {
            ctx.flush();
        }
    }

    private boolean isClosed() {
        return stream.state() == Http2Stream.State.CLOSED;
    }

    /// Releases the reservation, when the call has ended.
    void release() {
        int bytes = reservedBytes;
        reservedBytes = 0;
        if (bytes > 0) {
            budget.release(bytes);
        }
    }
}
