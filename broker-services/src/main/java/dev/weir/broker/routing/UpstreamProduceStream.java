// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.ProduceReceipt;

import java.nio.ByteBuffer;
import java.util.Optional;

/// One produce stream to a leader, for one sender.
///
/// **Threading:** its owner sends and closes; what the network says comes through [Listener].
public interface UpstreamProduceStream {

    /// The unanswered bytes that a node allows itself on a forwarded stream. A larger batch is sent
    /// alone; the leader grants enough credit for the largest one.
    long CREDIT_BYTES = 4 * 1024 * 1024;

    /// What the network says, on its thread.
    interface Listener {

        /// The stream may take more than before.
        void onReady();

        void onStored(long requestId, ProduceReceipt receipt);

        void onRejected(long requestId, ApiError error);

        /// Nobody answers what was sent and is not answered yet.
        void onEnded(UpstreamProduceStream upstream, Throwable cause);
    }

    /// One batch for a leader.
    ///
    /// @param id comes back with its answer; above 0
    /// @param batch between position and limit; must stay as it is until the answer
    /// @param leaderEpoch a leader of another epoch refuses it
    /// @param keepsOffsets the batch has its offsets already
    record Request(
            long id,
            TopicIdPartition partition,
            ByteBuffer batch,
            Acks acks,
            int leaderEpoch,
            boolean keepsOffsets) {}

    /// Opens a stream.
    ///
    /// @param caller for whom it is; its deadline is the stream's
    /// @return nothing if it is not known how to reach the node
    static Optional<UpstreamProduceStream> open(
            ForwardingResources forwarding, int nodeId, RequestContext caller, Listener listener) {
        return forwarding
                .peers()
                .channelTo(nodeId)
                .map(channel -> GrpcUpstreamProduceStream.open(nodeId, channel, caller, listener));
    }

    int nodeId();

    /// Sends a batch if the connection and the leader take it now.
    ///
    /// @return whether it was sent
    boolean trySend(Request request);

    /// Sends no more; nothing more of it is of interest.
    ///
    /// @param isDrained whether all that was sent has its answer
    void close(boolean isDrained);
}
