// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.FetchResponse;
import dev.weir.log.LogSlice;

import org.jspecify.annotations.Nullable;

/// What a fetch stream says: a response whose `record_batches` may still lie in the log.
///
/// @param response all of it, or all but the batches
/// @param batches stand for `record_batches`; held by the caller until the answer is handed over
public record ZeroCopyFetchResponse(FetchResponse response, @Nullable LogSlice batches) {

    /// Not a message: sending it resets the stream, which also drops the unsent messages. gRPC has
    /// no other way for a server to do so; an error status would wait behind them.
    static final ZeroCopyFetchResponse RESET = of(FetchResponse.getDefaultInstance());

    static ZeroCopyFetchResponse of(FetchResponse response) {
        return new ZeroCopyFetchResponse(response, null);
    }
}
