// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;

import java.util.Optional;
import java.util.function.Supplier;

/// Whether the node takes calls. Only moves forward.
///
/// **Threading:** any thread.
public final class NodeReadiness {

    /// The stages of a node's life.
    public enum Stage {
        STARTING,
        READY,
        STOPPING
    }

    private volatile Stage stage = Stage.STARTING;
    private volatile Supplier<Optional<String>> startupBlocker = Optional::empty;

    /// Sets the source of the cause that a starting node gives when it rejects a call. The source
    /// is called on event loops and must not block.
    public void setStartupBlockerSource(Supplier<Optional<String>> source) {
        startupBlocker = source;
    }

    /// Moves on; going back is refused.
    public synchronized void advance(Stage next) {
        if (next.compareTo(stage) < 0) {
            throw new IllegalStateException(stage + " -> " + next);
        }
        stage = next;
    }

    /// Where the node is.
    public Stage stage() {
        return stage;
    }

    /// Why a new call is refused now; empty when it is not.
    public Optional<ApiError> rejection() {
        return switch (stage) {
            case STARTING ->
                    Optional.of(
                            ApiError.of(
                                    ErrorReason.NODE_NOT_READY,
                                    startupBlocker
                                            .get()
                                            .map(
                                                    cause ->
                                                            "the node cannot finish starting: "
                                                                    + cause)
                                            .orElse(
                                                    "the node is starting; repeat a little"
                                                            + " later")));
            case READY -> Optional.empty();
            case STOPPING ->
                    Optional.of(
                            ApiError.of(
                                    ErrorReason.NODE_STOPPING,
                                    "the node is shutting down; ask another node"));
        };
    }
}
