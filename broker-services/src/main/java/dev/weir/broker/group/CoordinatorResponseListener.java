// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.core.GroupEffect;

/// Receives the group coordinator's responses and notifications for one client stream or call.
///
/// Called on the coordinator thread; implementations must not block.
public interface CoordinatorResponseListener {

    /// Receives the next effect, in order. The state behind it is committed, so no later
    /// coordinator contradicts it.
    void onEffect(GroupEffect effect);

    /// Called when this node is not, or is no longer, the group's coordinator. Requests without a
    /// response may or may not have taken effect. No further calls follow.
    void onNotCoordinator();
}
