// SPDX-License-Identifier: Apache-2.0

/// The Kafka protocol adapter. [KafkaAdapter] creates a [KafkaConnection] for each client, which
/// frames requests, dispatches them through the [KafkaHandlerRegistry], and sends the responses in
/// order. The handlers for the individual APIs are in the subpackages.
///
/// A handler converts a request, calls one service and converts the result. The adapter holds only
/// per-connection state and must not depend on gRPC or protobuf.
@NullMarked
package dev.weir.broker.kafka;

import org.jspecify.annotations.NullMarked;
