// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import io.grpc.Attributes;
import io.grpc.ServerTransportFilter;

import org.jspecify.annotations.Nullable;

/// Counts connections, and lets no calls in on one too many.
///
/// **Threading:** any thread.
final class ConnectionLimiter extends ServerTransportFilter {

    private static final Attributes.Key<Boolean> REJECTED =
            Attributes.Key.create("weir-connection-refused");

    private final int maxConnections;
    private final ConnectionCounter counter;
    private final Runnable onRejected;

    /// The number of open connections.
    interface ConnectionCounter {

        /// Adds, and gives the new number.
        int add(int delta);
    }

    /// @param counter adds to the number of connections and gives the new one
    /// @param onRejected run for each connection too many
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
        // There are none of a connection that ended before it spoke HTTP/2, which was never
        // counted.
        if (attributes != null) {
            counter.add(-1);
        }
    }

    static boolean isRejected(Attributes attributes) {
        return Boolean.TRUE.equals(attributes.get(REJECTED));
    }
}
