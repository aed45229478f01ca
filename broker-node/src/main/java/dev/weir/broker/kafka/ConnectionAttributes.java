// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/// Stores per-connection state for Kafka request handlers, keyed by class, and closes it when the
/// connection ends.
///
/// Not thread-safe: used only on the connection's event loop.
final class ConnectionAttributes {

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionAttributes.class);

    private final Map<Class<?>, AutoCloseable> attributes = new HashMap<>();

    /// Returns the attribute of the given type, creating it on first use.
    <T extends AutoCloseable> T getOrCreate(Class<T> type, Supplier<T> factory) {
        return type.cast(attributes.computeIfAbsent(type, _ -> factory.get()));
    }

    /// Closes and removes all attributes.
    void closeAll() {
        for (var each : attributes.values()) {
            try {
                each.close();
            } catch (Exception e) {
                LOG.warn("Failed to close the state of a Kafka client connection", e);
            }
        }
        attributes.clear();
    }
}
