// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.wire;

import dev.weir.api.internal.v1.NodeStatusServiceGrpc;
import dev.weir.api.internal.v1.PingRequest;
import dev.weir.api.internal.v1.PingResponse;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.time.Scheduler;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Checks that other nodes respond at their internal addresses.
///
/// Starting and ending a gRPC call costs several times as much as sending a message, so successive
/// pings to a node share one stream. A stream is kept for the next ping only if the response
/// carried the expected node id.
///
/// Every node pings every other node, so the total number of pings grows with the square of the
/// cluster's size.
///
/// Thread-safe; never blocks.
public final class PeerPinger {
    private final PeerClient peers;
    private final RequestContext self;
    private final Scheduler timers;
    private final long timeoutMs;

    /// The streams without a ping in flight, by node id.
    private final Map<Integer, PingStream> unused = new ConcurrentHashMap<>();

    public PeerPinger(PeerClient peers, int ownNodeId, Scheduler timers, long timeoutMs) {
        this.peers = peers;
        this.self = RequestContext.ofNode(ownNodeId);
        this.timers = timers;
        this.timeoutMs = timeoutMs;
    }

    /// Returns the metadata offset of a node, or empty if that node does not respond in time. The
    /// future never fails.
    public CompletableFuture<Optional<Long>> ping(int nodeId) {
        var stream =
                Optional.ofNullable(unused.remove(nodeId))
                        .or(
                                () ->
                                        peers.channel(nodeId, self)
                                                .map(channel -> new PingStream(nodeId, channel)));
        if (stream.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return stream.get().ping().exceptionally(_ -> Optional.empty());
    }

    private final class PingStream extends ClientCall.Listener<PingResponse> {
        private final int nodeId;
        private final ClientCall<PingRequest, PingResponse> call;
        private volatile CompletableFuture<Optional<Long>> pending = new CompletableFuture<>();
        private volatile @Nullable Status closedWith;

        PingStream(int nodeId, Channel channel) {
            this.nodeId = nodeId;
            this.call =
                    channel.newCall(
                            NodeStatusServiceGrpc.getStreamPingsMethod(), CallOptions.DEFAULT);
            call.start(this, new Metadata());
        }

        /// Fails if the stream ends before the response.
        CompletableFuture<Optional<Long>> ping() {
            var result = new CompletableFuture<Optional<Long>>();
            pending = result;
            var timeout = timers.schedule(timeoutMs, () -> result.complete(Optional.empty()));
            call.request(1);
            call.sendMessage(PingRequest.getDefaultInstance());
            failIfClosed();
            return result.whenComplete(
                    (offset, failure) -> {
                        timeout.cancel(false);
                        if (failure != null
                                || offset.isEmpty()
                                || unused.putIfAbsent(nodeId, this) != null) {
                            call.cancel("the stream is not used for further pings", null);
                        }
                    });
        }

        @Override
        public void onMessage(PingResponse response) {
            pending.complete(
                    response.getNodeId() == nodeId
                            ? Optional.of(response.getMetadataOffset())
                            : Optional.empty());
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            closedWith = status;
            unused.remove(nodeId, this);
            failIfClosed();
        }

        private void failIfClosed() {
            var status = closedWith;
            if (status != null) {
                pending.completeExceptionally(status.asException());
            }
        }
    }
}
