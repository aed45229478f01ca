// SPDX-License-Identifier: Apache-2.0

/// The gRPC handlers of `GroupService`. [GroupGrpcHandler] is the entry point. [JoinStream]
/// translates the messages of a group member. [ConsumeStream] runs a consumer on the node for
/// clients that have only generated gRPC stubs.
///
/// These classes own only per-stream state; the coordinator owns the group's state.
@NullMarked
package dev.weir.broker.grpc.group;

import org.jspecify.annotations.NullMarked;
