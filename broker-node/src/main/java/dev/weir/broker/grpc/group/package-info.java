// SPDX-License-Identifier: Apache-2.0

/// The gRPC handlers of `GroupService`. [GroupGrpcHandler] is the entry point. [JoinStream]
/// translates the messages of a group member. [GrpcConsumeStream] translates those of a client for
/// which the node runs the member.
///
/// These classes own only per-stream state; the coordinator owns the group's state.
@NullMarked
package dev.weir.broker.grpc.group;

import org.jspecify.annotations.NullMarked;
