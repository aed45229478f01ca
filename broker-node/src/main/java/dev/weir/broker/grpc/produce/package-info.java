// SPDX-License-Identifier: Apache-2.0

/// The gRPC handlers of `ProduceService`. [ProduceGrpcHandler] is the entry point, and
/// [ProduceStream] owns a stream's flow-control credit and response order.
/// [ProduceRequestDispatcher] passes batches to the produce service, after
/// [ProtoRecordBatchEncoder] has encoded any structured (protobuf) records.
@NullMarked
package dev.weir.broker.grpc.produce;

import org.jspecify.annotations.NullMarked;
