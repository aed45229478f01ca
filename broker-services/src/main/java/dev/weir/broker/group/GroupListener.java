// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.core.GroupEffect;

/// Hears what a coordinator has to say to one stream or call.
///
/// **Threading:** called on the coordinators' thread; must not block.
public interface GroupListener {

    /// The next thing, in order. It is committed: no later coordinator says otherwise.
    void onEffect(GroupEffect effect);

    /// This node does not coordinate the group, or no longer. What was asked and not answered may
    /// or may not have been done. Nothing follows.
    void onNotCoordinator();
}
