// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.coordinator.CoordinatorListener;
import dev.weir.broker.group.core.GroupEffect;

/// Receives the group coordinator's responses and notifications for one client stream or call.
public interface CoordinatorResponseListener extends CoordinatorListener<GroupEffect> {}
