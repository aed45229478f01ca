// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.service.schema.decode.SchemaDecoder;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// Provides the schemas for a [ReceiveStream] whose client has asked for JSON.
///
/// A stream must not wait for a schema while it holds undelivered records, because each expired
/// lock uses up a delivery attempt. It returns them to the group, and acquires no more until the
/// schema is loaded. The result of a lookup must therefore last until the next delivery.
///
/// Not thread-safe.
final class ReceiveDecoding {

    /// Bounds the age of the results if another member has taken the returned records.
    private static final long MAX_RESULT_AGE_MS = 5_000;

    private final SchemaDecoder decoder;
    private final boolean isEnabled;
    private boolean isWaiting;
    private long resolvedMs;

    ReceiveDecoding(SchemaDecoder decoder, boolean isEnabled) {
        this.decoder = decoder;
        this.isEnabled = isEnabled;
    }

    /// Returns whether the stream may acquire records; see [SchemaLookups#tryResolve].
    boolean tryAdmit(Runnable wake, long nowMs) {
        if (isWaiting) {
            resolvedMs = nowMs;
        }
        isWaiting = !decoder.lookups().tryResolve(wake);
        return !isWaiting;
    }

    /// Returns the decoder for the records of a fetch, or null if the client has not asked for
    /// JSON.
    @Nullable SchemaDecoder decoderForFetch(long nowMs) {
        if (nowMs - resolvedMs > MAX_RESULT_AGE_MS) {
            decoder.lookups().clearResults();
        }
        return isEnabled ? decoder : null;
    }

    void onDelivered() {
        decoder.lookups().clearResults();
    }

    /// Returns the failure of a lookup once, to be reported to the client.
    Optional<ApiError> takeFailure() {
        return decoder.lookups().takeFailure();
    }
}
