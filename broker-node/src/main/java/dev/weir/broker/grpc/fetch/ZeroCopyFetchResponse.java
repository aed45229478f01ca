// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.FetchResponse;
import dev.weir.log.segment.LogSlice;

import org.jspecify.annotations.Nullable;

/// A fetch response whose record batches can be held as a slice of the log, so that they are sent
/// without being copied into the protobuf message.
///
/// @param response the complete response, or everything but `record_batches` if `batches` is set
/// @param batches the content of `record_batches`; the caller retains the slice until the response
///   is handed to gRPC
public record ZeroCopyFetchResponse(FetchResponse response, @Nullable LogSlice batches) {

    /// Not a message: sending it resets the stream, which also drops the unsent messages. gRPC has
    /// no other way for a server to do so; an error status would wait behind them.
    static final ZeroCopyFetchResponse RESET = of(FetchResponse.getDefaultInstance());

    static ZeroCopyFetchResponse of(FetchResponse response) {
        return new ZeroCopyFetchResponse(response, null);
    }
}
