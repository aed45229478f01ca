// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.wire;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceCondition;
import dev.weir.replica.core.produce.ProduceReceipt;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Optional;

/// A stream on which this node forwards one client's produced batches to a leader on another node.
///
/// Not thread-safe: only its owner sends and closes. Network events arrive through [Listener].
public interface UpstreamProduceStream {

    /// The maximum number of unacknowledged bytes on a forwarded stream. A larger batch is sent
    /// alone; the leader grants enough credit for the largest one.
    long CREDIT_BYTES = 4 * 1024 * 1024;

    /// Receives the stream's events, on a network thread.
    interface Listener {

        /// Called when the stream may be able to accept more batches.
        void onReady();

        void onStored(long requestId, ProduceReceipt receipt);

        void onRejected(long requestId, ApiError error);

        /// Called when the stream has ended. Requests still in flight will get no response.
        void onEnded(UpstreamProduceStream upstream, Throwable cause);
    }

    /// One batch to forward.
    ///
    /// @param id a positive id that is echoed in the response
    /// @param batch the bytes between position and limit; must not change until the response
    ///   arrives
    /// @param leaderEpoch the expected epoch; a leader with a different epoch rejects the batch
    /// @param keepsOffsets whether the offsets in the batch must be preserved
    /// @param transactionalId empty unless the batch is transactional
    /// @param condition null unless the batch is conditional
    record Request(
            long id,
            TopicIdPartition partition,
            ByteBuffer batch,
            Acks acks,
            int leaderEpoch,
            boolean keepsOffsets,
            String transactionalId,
            @Nullable ProduceCondition condition) {}

    /// Opens streams to other nodes. Thread-safe.
    interface Connector {

        /// Opens a stream to `nodeId`.
        ///
        /// @param caller the client on whose behalf it is opened; its deadline applies to the
        ///   stream
        /// @return empty if the node's address is unknown
        Optional<UpstreamProduceStream> open(int nodeId, RequestContext caller, Listener listener);

        /// Returns the connector of a running node.
        static Connector of(PeerClient peers) {
            return (nodeId, caller, listener) ->
                    peers.channel(nodeId, caller)
                            .map(
                                    channel ->
                                            GrpcUpstreamProduceStream.open(
                                                    nodeId, channel, listener));
        }
    }

    int nodeId();

    /// Sends a batch if the connection is ready and there is enough credit.
    ///
    /// @return whether the batch was sent
    boolean trySend(Request request);

    /// Closes the stream. The caller should ignore later events.
    ///
    /// @param isDrained whether every request has received its response; if not, the call is
    ///   cancelled
    void close(boolean isDrained);
}
