// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.error;

/// The errors that end a whole stream.
public final class StreamErrors {

    private StreamErrors() {}

    public static ApiError idle(long idleMs) {
        return ApiError.of(
                        ErrorReason.IDLE_STREAM,
                        "nothing was said on this stream for "
                                + idleMs
                                + " ms; open it again when needed")
                .with("stream_idle_ms", idleMs);
    }

    public static ApiError stopping() {
        return ApiError.of(
                ErrorReason.NODE_STOPPING, "the node is shutting down; ask another node");
    }
}
