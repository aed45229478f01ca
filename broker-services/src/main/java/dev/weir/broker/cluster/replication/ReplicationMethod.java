// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.api.internal.v1.ReplicationServiceGrpc;
import dev.weir.broker.foundation.net.NodeChannels;

import io.grpc.MethodDescriptor;

/// Defines the `Replicate` gRPC method with custom marshallers, so that it carries
/// [ReplicationFrame]s instead of the generated protobuf messages.
final class ReplicationMethod {

    /// The number of bytes that gRPC buffers before it reports the stream as not ready: two frames.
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
