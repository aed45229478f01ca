// SPDX-License-Identifier: Apache-2.0

/// The gRPC channels to the nodes of one cluster. [NodeConnections] opens them and tracks which
/// nodes are reachable. This package also adds credentials, verifies the cluster ID, and translates
/// failures into the exceptions of the API ([GrpcErrorMapper]).
@NullMarked
package dev.weir.client.internal.connection;

import org.jspecify.annotations.NullMarked;
