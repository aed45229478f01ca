// SPDX-License-Identifier: Apache-2.0

/// The gRPC protocol adapter: the listener ([GrpcServer]), its interceptors and limits, and helpers
/// shared by all handlers, such as [StreamOutbox] and [UnaryCallExecutor].
///
/// The handlers are in the subpackages. A handler converts a request, calls a service and converts
/// the result, and holds only per-connection state. Nothing here blocks a network thread.
@NullMarked
package dev.weir.broker.grpc;

import org.jspecify.annotations.NullMarked;
