// SPDX-License-Identifier: Apache-2.0

/// The gRPC adapter of the fetch service. [FetchGrpcHandler] is the entry point, [GrpcFetchStream]
/// translates the messages of a stream, and [FetchResponseMarshaller] sends batches without
/// copying.
@NullMarked
package dev.weir.broker.grpc.fetch;

import org.jspecify.annotations.NullMarked;
