// SPDX-License-Identifier: Apache-2.0
/// The gRPC handlers for cluster status. [ClusterStatusGrpcHandler] serves clients.
/// [NodeStatusGrpcHandler] serves this node's status report to other nodes, and
/// [RemoteNodeReporter] requests theirs.
@NullMarked
package dev.weir.broker.grpc.status;

import org.jspecify.annotations.NullMarked;
