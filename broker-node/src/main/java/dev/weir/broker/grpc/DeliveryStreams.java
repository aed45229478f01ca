// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.ShareGroupServiceGrpc;

import io.grpc.MethodDescriptor;

import java.util.Set;

/// Identifies the gRPC streams on which the node delivers records to a group member: `Consume` and
/// `Receive`.
final class DeliveryStreams {

    // Their descriptors would load the message classes of a service that may never be called.
    private static final Set<String> NAMES =
            Set.of(
                    GroupServiceGrpc.SERVICE_NAME + "/Consume",
                    ShareGroupServiceGrpc.SERVICE_NAME + "/Receive");

    private DeliveryStreams() {}

    static boolean contains(MethodDescriptor<?, ?> method) {
        return NAMES.contains(method.getFullMethodName());
    }
}
