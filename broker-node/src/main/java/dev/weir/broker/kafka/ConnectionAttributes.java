// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/// What handlers keep for a connection.
///
/// **Threading:** the connection's event loop.
final class ConnectionAttributes {

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionAttributes.class);

    private final Map<Class<?>, AutoCloseable> attributes = new HashMap<>();

    /// The one of this type; made when it is first asked for.
    <T extends AutoCloseable> T getOrCreate(Class<T> type, Supplier<T> factory) {
        return type.cast(attributes.computeIfAbsent(type, _ -> factory.get()));
    }

    /// The connection is gone.
    void closeAll() {
        for (var each : attributes.values()) {
            try {
                each.close();
            } catch (Exception e) {
                LOG.warn("what a connection kept does not close", e);
            }
        }
        attributes.clear();
    }
}
