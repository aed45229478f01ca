// SPDX-License-Identifier: Apache-2.0
/// The gRPC handler for cluster status, [ClusterStatusGrpcHandler], and its responses.
@NullMarked
package dev.weir.broker.grpc.status;

import org.jspecify.annotations.NullMarked;
