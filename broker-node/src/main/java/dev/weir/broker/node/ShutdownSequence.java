// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import org.jspecify.annotations.Nullable;

import java.util.EnumMap;

/// Closes a node's components in a fixed order, regardless of the order in which they were opened.
///
/// Not thread-safe.
public final class ShutdownSequence {

    private final EnumMap<Component, Runnable> closers = new EnumMap<>(Component.class);

    /// The components, in closing order.
    public enum Component {
        METADATA_PUBLISHER,
        CONFIG_REPORTER,
        LISTENER,
        METRICS_ENDPOINT,
        CONSOLE,
        AUTHENTICATION,
        SERVICES,
        GROUPS,
        DATA,
        INCARNATION_WATCHER,
        PEER_NAMES,
        REPLICATION,
        /// Transferred while other nodes are still connected, so that their sessions move to the
        /// next controller.
        LEADERSHIP,
        /// Closed before heartbeats stop, so that the controller's liveness probe is refused and
        /// the shutdown is detected immediately.
        INTERNAL_LISTENER,
        /// Closed after the partitions, because a fenced broker could not complete its pending
        /// acknowledgements.
        MEMBERSHIP,
        METADATA,
        EVENT_LOOPS,
        CERTIFICATES,
        METERS
    }

    /// Registers the action that closes an opened component.
    public void add(Component component, Runnable closer) {
        closers.put(component, closer);
    }

    /// Closes all registered components, continuing after failures. Later calls have no effect.
    ///
    /// @throws RuntimeException the first failure, with later ones attached as suppressed
    public void closeAll() {
        RuntimeException firstFailure = null;
        for (var closer : closers.values()) {
            firstFailure = close(closer, firstFailure);
        }
        closers.clear();
        if (firstFailure != null) {
            throw firstFailure;
        }
    }

    private static @Nullable RuntimeException close(
            Runnable closer, @Nullable RuntimeException firstFailure) {
        try {
            closer.run();
            return firstFailure;
        } catch (RuntimeException e) {
            if (firstFailure == null) {
                return e;
            }
            if (!firstFailure.equals(e)) {
                firstFailure.addSuppressed(e);
            }
            return firstFailure;
        }
    }
}
