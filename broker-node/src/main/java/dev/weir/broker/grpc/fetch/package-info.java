// SPDX-License-Identifier: Apache-2.0

/// The gRPC handlers of `FetchService`. [FetchGrpcHandler] is the entry point. [FetchStream] serves
/// streaming subscriptions with credit-based flow control, and [UnaryReadCall] and
/// [RecordSearchCall] serve single reads and searches.
@NullMarked
package dev.weir.broker.grpc.fetch;

import org.jspecify.annotations.NullMarked;
