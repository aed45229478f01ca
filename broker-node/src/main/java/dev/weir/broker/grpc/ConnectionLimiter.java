// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import io.grpc.Attributes;
import io.grpc.ServerTransportFilter;

import org.jspecify.annotations.Nullable;

/// Counts a listener's gRPC connections and marks those that exceed the limit, so that their calls
/// are rejected.
///
/// Thread-safe.
final class ConnectionLimiter extends ServerTransportFilter {

    private static final Attributes.Key<Boolean> REJECTED =
            Attributes.Key.create("weir-connection-refused");

    private final int maxConnections;
    private final ConnectionCounter counter;
    private final Runnable onRejected;

    /// Tracks the number of open connections.
    interface ConnectionCounter {

        /// Adds `delta` and returns the new count.
        int add(int delta);
    }

    /// Creates a limiter.
    ///
    /// @param onRejected run for each connection that exceeds the limit
    ConnectionLimiter(int maxConnections, ConnectionCounter counter, Runnable onRejected) {
        this.maxConnections = maxConnections;
        this.counter = counter;
        this.onRejected = onRejected;
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
        if (counter.add(1) <= maxConnections) {
            return attributes;
        }
        onRejected.run();
        return attributes.toBuilder().set(REJECTED, true).build();
    }

    @Override
    public void transportTerminated(@Nullable Attributes attributes) {
        // The attributes are null if the connection ended before the HTTP/2 handshake. It was then
        // never counted.
        if (attributes != null) {
            counter.add(-1);
        }
    }

    static boolean isRejected(Attributes attributes) {
        return Boolean.TRUE.equals(attributes.get(REJECTED));
    }
}
