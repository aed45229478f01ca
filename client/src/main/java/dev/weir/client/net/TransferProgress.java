// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import java.util.function.Supplier;

/// Tells a periodic liveness check whether message data has arrived on a connection, including
/// parts of a message that is not complete yet. A few pings or window updates do not count: they
/// show that the peer's transport runs, but not that the stream does.
///
/// Not thread-safe.
public final class TransferProgress {

    private final Supplier<ConnectionActivity> connection;
    private long countedBytes;

    /// @param connection returns the connection, which a client knows only after its first response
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
