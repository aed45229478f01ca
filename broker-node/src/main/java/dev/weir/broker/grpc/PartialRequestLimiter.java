// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.OverloadErrors;
import dev.weir.broker.limits.ReceiveBufferAccount;
import dev.weir.broker.net.ProtocolDetector;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.util.AttributeKey;

import org.jspecify.annotations.Nullable;

import java.util.function.Consumer;

/// Limits the bytes that gRPC calls have received and their handlers have not: incomplete messages,
/// and the messages of streams that are not being read. HTTP/2 flow control limits them for each
/// call but not in sum, and a client can have hundreds of calls on each connection.
///
/// The bytes are charged to the call's owner as they arrive. If they do not fit, a unary call is
/// rejected and a stream is reset with `CANCELLED`, which frees their memory. A message that
/// arrives in one frame and is read at once is never charged.
///
/// The server must start its calls on their event loops. Thread-safe.
final class PartialRequestLimiter extends ServerStreamTracer.Factory {

    /// The compression flag and the length that precede each message.
    private static final int MESSAGE_PREFIX_BYTES = 5;

    private static final Context.Key<Tracer> TRACER = Context.key("weir-partial-request");
    private static final AttributeKey<DataCounter> COUNTER =
            AttributeKey.valueOf("weir-data-counter");

    /// Starts charging the current call. Does nothing on a server without this factory.
    ///
    /// @param onRejected closes a call whose first message does not fit; run at most once, on the
    ///   call's event loop. Null to reset the call instead, which is safe while its handler runs
    static void track(MemoryBudget budget, @Nullable Consumer<ApiError> onRejected) {
        var tracer = TRACER.get();
        if (tracer != null) {
            tracer.start(budget, onRejected);
        }
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Tracer();
    }

    /// Reports the DATA frames of one connection to the tracers of their calls. A tracer itself
    /// learns only of the bytes that its handler has asked for.
    private static final class DataCounter extends Http2FrameListenerDecorator {

        private final Http2Connection connection;
        private final Http2Connection.PropertyKey tracerKey;

        private DataCounter(GrpcHttp2ConnectionHandler http2) {
            super(http2.decoder().frameListener());
            this.connection = http2.connection();
            this.tracerKey = connection.newKey();
        }

        /// Attaches a tracer to the stream whose headers are being processed.
        static void attach(Channel channel, Tracer tracer) {
            var counter = channel.attr(COUNTER).get();
            if (counter == null) {
                var http2 = channel.pipeline().get(GrpcHttp2ConnectionHandler.class);
                counter = new DataCounter(http2);
                http2.decoder().frameListener(counter);
                channel.attr(COUNTER).set(counter);
            }
            var stream = counter.connection.stream(counter.connection.remote().lastStreamCreated());
            if (stream != null) {
                stream.setProperty(counter.tracerKey, tracer);
            }
        }

        @Override
        public int onDataRead(
                ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean isLast)
                throws Http2Exception {
            var stream = connection.stream(streamId);
            Tracer tracer = stream == null ? null : stream.getProperty(tracerKey);
            if (tracer == null) {
                return super.onDataRead(ctx, streamId, data, padding, isLast);
            }
            if (!tracer.tryReceive(data.readableBytes())) {
                return data.readableBytes() + padding;
            }
            int processedBytes = super.onDataRead(ctx, streamId, data, padding, isLast);
            if (!tracer.charge() && !tracer.tryReject()) {
                throw Http2Exception.streamError(
                        streamId, Http2Error.CANCEL, "no memory for the received messages");
            }
            return processedBytes;
        }
    }

    private static final class Tracer extends ServerStreamTracer {

        @GuardedBy("this")
        private long bufferedBytes;

        /// Null before the caller is known and after the call has ended.
        @GuardedBy("this")
        private @Nullable ReceiveBufferAccount account;

        @GuardedBy("this")
        private @Nullable Runnable rejection;

        @GuardedBy("this")
        private boolean isEnded;

        @GuardedBy("this")
        private boolean isRejected;

        @Override
        public Context filterContext(Context context) {
            return context.withValue(TRACER, this);
        }

        @Override
        public void serverCallStarted(ServerCallInfo<?, ?> call) {
            var channel = call.getAttributes().get(ProtocolDetector.CHANNEL);
            if (channel != null) {
                DataCounter.attach(channel, this);
            }
        }

        synchronized void start(MemoryBudget budget, @Nullable Consumer<ApiError> onRejected) {
            if (isEnded) {
                return;
            }
            account = new ReceiveBufferAccount(budget);
            if (onRejected != null) {
                rejection = () -> onRejected.accept(OverloadErrors.ofMemory(budget));
            }
            var _ = charge();
        }

        /// Returns false if the bytes must be discarded. A rejected call stays open until its
        /// client reads the error.
        synchronized boolean tryReceive(int bytes) {
            bufferedBytes += isRejected ? 0 : bytes;
            return !isRejected;
        }

        /// Updates the charge, and returns whether it fits.
        synchronized boolean charge() {
            return account == null || account.update(bufferedBytes);
        }

        /// Ends the call with an error, unless its handler may be running.
        boolean tryReject() {
            Runnable action;
            synchronized (this) {
                action = rejection;
                isRejected = true;
            }
            if (action != null) {
                action.run();
            }
            return action != null;
        }

        @Override
        public synchronized void inboundMessageRead(
                int number, long wireBytes, long uncompressedBytes) {
            rejection = null;
            bufferedBytes = Math.max(0, bufferedBytes - MESSAGE_PREFIX_BYTES - wireBytes);
            if (account != null) {
                account.shrinkTo(bufferedBytes);
            }
        }

        @Override
        public synchronized void streamClosed(Status status) {
            isEnded = true;
            if (account != null) {
                account.shrinkTo(0);
                account = null;
            }
        }
    }
}
