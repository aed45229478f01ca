// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import java.util.function.Supplier;

/// Detects whether message data, including part of an incomplete message, has arrived on a
/// connection between two periodic liveness checks. A few pings or window updates do not count:
/// they show that the peer's transport is running, but not that the stream is making progress.
///
/// Not thread-safe.
public final class TransferProgress {

    private final Supplier<ConnectionActivity> connection;
    private long countedBytes;

    /// @param connection supplies the connection's activity, which a client has only after its
    ///   first response
    public TransferProgress(Supplier<ConnectionActivity> connection) {
        this.connection = connection;
    }

    /// Returns whether message data has arrived since the previous call.
    public boolean hasAdvanced() {
        long before = countedBytes;
        countedBytes = connection.get().receivedBytes();
        return countedBytes - before >= ConnectionActivity.MIN_DATA_BYTES;
    }
}
