// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.tls.TrickleDetector;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.netty.channel.Channel;

import org.jspecify.annotations.Nullable;

/// Closes a client's connection if a gRPC message arrives a few bytes at a time, split over many
/// tiny HTTP/2 frames. Used only on the connection's event loop.
final class SlowMessageTracer extends ServerStreamTracer {
    private final TrickleDetector trickle = new TrickleDetector();
    private @Nullable Channel channel;

    /// Creates the tracer of each call.
    static final class Tracers extends ServerStreamTracer.Factory {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return new SlowMessageTracer();
        }
    }

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
        channel = call.getAttributes().get(ProtocolDetector.CHANNEL);
    }

    @Override
    public void inboundWireSize(long bytes) {
        if (trickle.onPiece(bytes) && channel != null) {
            var guard = channel.pipeline().get(Http2AbuseGuard.class);
            if (guard != null) {
                guard.refuse(RefusalCause.SLOW_REQUEST);
            }
        }
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
        trickle.onComplete();
    }
}
