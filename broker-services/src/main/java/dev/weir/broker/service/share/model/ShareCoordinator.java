// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;

import java.util.concurrent.CompletableFuture;

/// Takes events to the state machines of share groups, for services that have authorized them.
///
/// Thread-safe; never blocks or throws. Results fail with an `ApiException`, and may complete on a
/// coordinator thread.
public interface ShareCoordinator {

    /// Submits an event on this node. Fails with `NOT_COORDINATOR` if another one has the group.
    CompletableFuture<ShareResult> submitLocal(
            String group, ShareEvent event, RequestContext caller);

    /// Stores the progress of resending at the coordinator, on any node.
    CompletableFuture<ShareResult> saveResendOffset(
            String group, ShareEvent.SaveResendOffset event, RequestContext caller);
}
