// SPDX-License-Identifier: Apache-2.0

/// Routes requests to the leader of a partition, on this node or another, and retries them across
/// leader changes.
///
/// [RequestPartitionResolver] resolves a request's topic and partition. [LeaderRouter] takes
/// requests and streams to the leader. Calls between nodes always use gRPC, regardless of the
/// client's protocol.
@NullMarked
package dev.weir.broker.cluster.routing;

import org.jspecify.annotations.NullMarked;
