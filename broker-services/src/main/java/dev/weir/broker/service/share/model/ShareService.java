// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;

import java.util.concurrent.CompletableFuture;

/// Serves the members of share groups on any node, for all protocols.
///
/// Thread-safe; never blocks. Results fail with an `ApiException`, and complete on threads that
/// must not be blocked.
public interface ShareService {

    /// Sends a heartbeat to the coordinator. Requires `READ` on the group and `DESCRIBE` on the
    /// topics.
    ///
    /// @return fails with `UNKNOWN_MEMBER` or `FENCED_MEMBER_EPOCH` if the member must join again
    CompletableFuture<ShareResult.Membership> heartbeat(
            String group, ShareEvent.Heartbeat heartbeat, RequestContext caller);

    /// Throws an `ApiException` unless the id is valid and the caller has `READ` on the group. It
    /// is for requests that are refused before they reach a session.
    void requireAccess(String group, RequestContext caller);

    /// Creates a session without contacting the coordinator. Requires `READ` on the group. Throws
    /// an `ApiException` if that is denied, an id is invalid, the feature level is too low, or the
    /// caller has no memory left (`SUBSCRIPTION_LIMIT`).
    ShareSession openSession(String group, String memberId, boolean isKafka, RequestContext caller);
}
