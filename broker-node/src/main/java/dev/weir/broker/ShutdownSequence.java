// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import org.jspecify.annotations.Nullable;

import java.util.EnumMap;

/// What a node has to close, in the order of a stop, whatever the order in which it was opened.
///
/// **Threading:** one thread at a time.
final class ShutdownSequence {

    private final EnumMap<Component, Runnable> closers = new EnumMap<>(Component.class);

    /// What there is to close, the first one first.
    enum Component {
        METADATA_PUBLISHER,
        CONFIG_REPORTER,
        LISTENER,
        METRICS_ENDPOINT,
        CONSOLE,
        SERVICES,
        GROUPS,
        DATA,
        INCARNATION_WATCHER,
        PEER_NAMES,
        REPLICATION,
        /// While the connections of other nodes are up: their sessions go to the next controller.
        LEADERSHIP,
        /// Closed before the heartbeat ends: the controller, which then looks, is refused, and
        /// knows at once.
        INTERNAL_LISTENER,
        /// After the partitions: a fenced broker could not finish its acknowledgements.
        MEMBERSHIP,
        METADATA,
        EVENT_LOOPS,
        METERS
    }

    /// Takes note of a part that is open.
    void add(Component component, Runnable closer) {
        closers.put(component, closer);
    }

    /// Closes everything, the rest also after a failure. Once.
    ///
    /// @throws RuntimeException the first failure, with those after it
    void closeAll() {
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
