// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;

import java.util.Optional;
import java.util.function.Supplier;

/// Tracks whether the node is starting, ready or stopping, and so whether it accepts client
/// requests. The stage only moves forward. Thread-safe.
public final class NodeReadiness {

    /// The stages of a node's lifecycle, in order.
    public enum Stage {
        STARTING,
        READY,
        STOPPING
    }

    private volatile Stage stage = Stage.STARTING;
    private volatile boolean hasBeenReady;
    private volatile Supplier<Optional<String>> startupBlocker = Optional::empty;

    /// Sets the source of the cause that a starting node gives when it rejects a call. The source
    /// is called on event loops and must not block.
    public void setStartupBlockerSource(Supplier<Optional<String>> source) {
        startupBlocker = source;
    }

    /// Moves to the stage `next`.
    ///
    /// @throws IllegalStateException if `next` precedes the current stage
    public synchronized void advance(Stage next) {
        if (next.compareTo(stage) < 0) {
            throw new IllegalStateException(stage + " -> " + next);
        }
        if (next == Stage.READY) {
            hasBeenReady = true;
        }
        stage = next;
    }

    /// Returns whether the node has reached [Stage#READY], even if it is stopping now.
    public boolean hasBeenReady() {
        return hasBeenReady;
    }

    /// Returns the current stage.
    public Stage stage() {
        return stage;
    }

    /// Returns the error with which to reject a new request, or empty if the node is ready.
    public Optional<ApiError> rejection() {
        return switch (stage) {
            case STARTING ->
                    Optional.of(
                            ApiError.of(
                                    ErrorReason.NODE_NOT_READY,
                                    startupBlocker
                                            .get()
                                            .map(cause -> "the node is still starting: " + cause)
                                            .orElse("the node is starting; retry shortly")));
            case READY -> Optional.empty();
            case STOPPING ->
                    Optional.of(
                            ApiError.of(
                                    ErrorReason.NODE_STOPPING,
                                    "the node is shutting down; retry on another node"));
        };
    }
}
