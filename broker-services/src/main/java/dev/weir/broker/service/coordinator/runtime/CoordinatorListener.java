// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

/// Receives a coordinator's responses and notifications for one client stream or call.
///
/// Called on the coordinator thread; implementations must not block.
public interface CoordinatorListener<F> {

    /// Receives the next effect, in order. The state behind it is committed, so no later
    /// coordinator contradicts it.
    void onEffect(F effect);

    /// Called when this node is not, or is no longer, the coordinator. Requests without a response
    /// may or may not have taken effect. No further calls follow.
    void onNotCoordinator();

    /// Called instead of [#onNotCoordinator] if the submitted event certainly had no effect.
    default void onNotAccepted() {
        onNotCoordinator();
    }
}
