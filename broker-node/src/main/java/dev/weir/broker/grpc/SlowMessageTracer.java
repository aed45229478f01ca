// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.tls.TrickleDetector;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;

import org.jspecify.annotations.Nullable;

/// Ends a gRPC call whose message arrives a few bytes at a time, split over many tiny HTTP/2
/// frames. Used only on the connection's event loop.
final class SlowMessageTracer extends ServerStreamTracer {
    private final TrickleDetector trickle = new TrickleDetector();
    private @Nullable Http2AbuseGuard guard;
    private int streamId;

    /// Creates the tracer of each call.
    static final class Tracers extends ServerStreamTracer.Factory {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return new SlowMessageTracer();
        }
    }

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
        var channel = call.getAttributes().get(ProtocolDetector.CHANNEL);
        guard = channel == null ? null : channel.pipeline().get(Http2AbuseGuard.class);
        streamId = guard == null ? 0 : guard.lastStreamId();
    }

    @Override
    public void inboundWireSize(long bytes) {
        if (trickle.onPiece(bytes) && guard != null) {
            guard.refuseSlowStream(streamId);
            guard = null;
        }
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
        trickle.onComplete();
    }
}
