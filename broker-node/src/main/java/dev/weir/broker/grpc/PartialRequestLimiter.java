// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.connection.UnauthenticatedMemory;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.net.ProtocolDetector;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.util.AttributeKey;

import org.jspecify.annotations.Nullable;

import java.util.function.Consumer;

/// Limits the bytes that gRPC calls have received and their handlers have not: incomplete messages,
/// and the messages of streams that are not being read. It gives each call a [CallReceiveBuffer],
/// and reports the call's frames and messages to it.
///
/// The server must start its calls on their event loops, with a flow-control window of
/// [ReceiveWindow#INITIAL_BYTES]. Thread-safe.
final class PartialRequestLimiter extends ServerStreamTracer.Factory {

    /// A frame up to this size is almost always a whole message that is read at once.
    private static final int MAX_UNCOPIED_BYTES = 1 << 10;

    /// The heap that an open call takes.
    private static final int CALL_BYTES = 4 << 10;

    /// The concurrent calls that the charge for their connection includes.
    private static final int FREE_CALLS = 1;

    private static final Context.Key<Tracer> TRACER = Context.key("weir-partial-request");
    private static final AttributeKey<DataListener> LISTENER =
            AttributeKey.valueOf("weir-data-listener");

    private final int maxMessageBytes;

    /// @param maxMessageBytes the server's maximum size of an inbound message
    PartialRequestLimiter(int maxMessageBytes) {
        this.maxMessageBytes = maxMessageBytes;
    }

    /// Charges the state of the current call to `budget` until the call ends.
    ///
    /// @return false if it does not fit; the call must then be rejected
    static boolean tryAdmitCall(MemoryBudget budget) {
        var tracer = TRACER.get();
        var buffer = tracer == null ? null : tracer.buffer;
        if (tracer == null || buffer == null || tracer.isFree) {
            return true;
        }
        if (!budget.tryAcquireWithinShare(CALL_BYTES)) {
            return false;
        }
        buffer.execute(() -> buffer.whenEnded(() -> budget.release(CALL_BYTES)));
        return true;
    }

    /// Charges the current call and its bytes to `charge`, until [#endLoginWait]. Event loop only.
    ///
    /// @return false if it does not fit; the call must then be rejected
    static boolean tryAwaitLogin(UnauthenticatedMemory.Charge charge) {
        var tracer = TRACER.get();
        var buffer = tracer == null ? null : tracer.buffer;
        return tracer == null
                || buffer == null
                || buffer.tryAwaitLogin(charge, tracer.isFree ? 0 : CALL_BYTES);
    }

    /// Ends the charge of [#tryAwaitLogin], if there is one. Event loop only.
    ///
    /// @return false if the call has been refused meanwhile; its handler must then not start
    static boolean endLoginWait() {
        var buffer = currentBuffer();
        if (buffer == null) {
            return true;
        }
        buffer.onLoginEnded();
        return !buffer.isRejected();
    }

    /// Starts charging the bytes of the current call. Does nothing on a server without this
    /// factory.
    ///
    /// @param onRejected closes a call whose message is too large, or a unary call whose message
    ///   does not fit in memory; run at most once, on the call's event loop
    static void track(GrpcReceiveBudgets budgets, boolean isUnary, Consumer<ApiError> onRejected) {
        var tracer = TRACER.get();
        var buffer = tracer == null ? null : tracer.buffer;
        if (buffer != null) {
            buffer.execute(() -> buffer.start(budgets, isUnary, onRejected));
        }
    }

    /// Returns the buffer of the current call, or null on a server without this factory.
    static @Nullable CallReceiveBuffer currentBuffer() {
        var tracer = TRACER.get();
        return tracer == null ? null : tracer.buffer;
    }

    /// Returns the bytes that are reserved for the window of a stream. Event loop only.
    static int reservedBytes(Channel channel, int streamId) {
        var buffer = bufferOf(channel, streamId);
        return buffer == null ? 0 : buffer.reservedBytes();
    }

    /// Returns the buffer of a stream, or null if it has none. Event loop only.
    static @Nullable CallReceiveBuffer bufferOf(Channel channel, int streamId) {
        var listener = channel.attr(LISTENER).get();
        return listener == null ? null : listener.bufferOf(streamId);
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Tracer();
    }

    /// Reports the DATA frames of one connection to the buffers of their calls. A tracer learns
    /// only of the bytes that its handler has asked for.
    private static final class DataListener extends Http2FrameListenerDecorator {

        private final GrpcHttp2ConnectionHandler http2;
        private final Http2Connection.PropertyKey bufferKey;

        private DataListener(GrpcHttp2ConnectionHandler http2) {
            super(http2.decoder().frameListener());
            this.http2 = http2;
            this.bufferKey = http2.connection().newKey();
        }

        static DataListener of(Channel channel) {
            var listener = channel.attr(LISTENER).get();
            if (listener == null) {
                var http2 = channel.pipeline().get(GrpcHttp2ConnectionHandler.class);
                listener = new DataListener(http2);
                http2.decoder().frameListener(listener);
                channel.attr(LISTENER).set(listener);
                widenConnectionWindow(http2);
            }
            return listener;
        }

        /// gRPC gives the connection the initial window of one call. It limits only the bytes in
        /// transit, because it is refilled as they arrive.
        private static void widenConnectionWindow(GrpcHttp2ConnectionHandler http2) {
            try {
                http2.decoder()
                        .flowController()
                        .incrementWindowSize(
                                http2.connection().connectionStream(),
                                ReceiveWindow.MAX_BYTES - ReceiveWindow.INITIAL_BYTES);
            } catch (Http2Exception e) {
                throw new IllegalStateException("cannot resize a flow-control window", e);
            }
        }

        /// Creates the buffer of the stream whose headers are being processed.
        @Nullable CallReceiveBuffer attach(Channel channel, int maxMessageBytes) {
            var connection = http2.connection();
            var stream = connection.stream(connection.remote().lastStreamCreated());
            if (stream == null) {
                return null;
            }
            var buffer = new CallReceiveBuffer(channel, http2, stream, maxMessageBytes);
            stream.setProperty(bufferKey, buffer);
            return buffer;
        }

        @Nullable CallReceiveBuffer bufferOf(int streamId) {
            var stream = http2.connection().stream(streamId);
            return stream == null ? null : stream.<CallReceiveBuffer>getProperty(bufferKey);
        }

        @Override
        public int onDataRead(
                ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean isLast)
                throws Http2Exception {
            var buffer = bufferOf(streamId);
            if (buffer == null) {
                return super.onDataRead(ctx, streamId, data, padding, isLast);
            }
            int sizeBytes = data.readableBytes();
            if (buffer.isRejected()) {
                return sizeBytes + padding;
            }
            boolean mayStay = sizeBytes > MAX_UNCOPIED_BYTES || buffer.bufferedBytes() > 0;
            if (!buffer.beforeFrame(data)) {
                return sizeBytes + padding;
            }
            // A call with a small window must not retain the whole buffer of a socket read.
            var frame =
                    mayStay && !isLast && buffer.reservedBytes() < ReceiveWindow.MAX_BYTES
                            ? ctx.alloc()
                                    .ioBuffer(sizeBytes, sizeBytes)
                                    .writeBytes(data, data.readerIndex(), sizeBytes)
                            : data.retain();
            int processedBytes;
            try {
                processedBytes = super.onDataRead(ctx, streamId, frame, padding, isLast);
            } finally {
                frame.release();
            }
            buffer.afterFrame();
            return processedBytes;
        }
    }

    /// gRPC reads the messages of a call on its event loop.
    private final class Tracer extends ServerStreamTracer {

        private volatile @Nullable CallReceiveBuffer buffer;
        private volatile boolean isFree;

        @Override
        public Context filterContext(Context context) {
            return context.withValue(TRACER, this);
        }

        @Override
        public void serverCallStarted(ServerCallInfo<?, ?> call) {
            var channel = call.getAttributes().get(ProtocolDetector.CHANNEL);
            if (channel != null) {
                var listener = DataListener.of(channel);
                isFree = listener.http2.connection().numActiveStreams() <= FREE_CALLS;
                buffer = listener.attach(channel, maxMessageBytes);
            }
        }

        @Override
        public void inboundMessage(int number) {
            var current = buffer;
            if (current != null) {
                current.onMessageStarted();
            }
        }

        @Override
        public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
            var current = buffer;
            if (current != null) {
                current.onMessageDelivered(wireBytes);
            }
        }

        @Override
        public void streamClosed(Status status) {
            var current = buffer;
            if (current != null) {
                current.execute(current::onEnded);
            }
        }
    }
}
