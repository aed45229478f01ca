// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

/// Creates the errors with which a node closes a whole gRPC stream, after an idle timeout or during
/// shutdown.
public final class StreamErrors {

    private StreamErrors() {}

    public static ApiError idle(long idleMs) {
        return ApiError.of(
                        ErrorReason.IDLE_STREAM,
                        "the stream was closed after being idle for "
                                + idleMs
                                + " ms; open a new one when needed")
                .with("stream_idle_ms", idleMs);
    }

    public static ApiError stopping() {
        return ApiError.of(
                ErrorReason.NODE_STOPPING, "the node is shutting down; retry on another node");
    }
}
