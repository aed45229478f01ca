// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.api.internal.v1.ReplicationServiceGrpc;
import dev.weir.broker.net.NodeChannels;

import io.grpc.MethodDescriptor;

/// The one method of the service, with frames in place of the generated messages.
final class ReplicationMethod {

    /// Bytes that the transport takes before it says that it is busy: two frames.
    static final int READY_BYTES = 1 << 20;

    static final MethodDescriptor<ReplicationFrame, ReplicationFrame> METHOD =
            ReplicationServiceGrpc.getReplicateMethod().toBuilder(
                            new FrameMarshaller(
                                    FrameReader.Origin.FOLLOWER, NodeChannels.MAX_MESSAGE_BYTES),
                            new FrameMarshaller(
                                    FrameReader.Origin.LEADER, NodeChannels.MAX_MESSAGE_BYTES))
                    .build();

    private ReplicationMethod() {}
}
