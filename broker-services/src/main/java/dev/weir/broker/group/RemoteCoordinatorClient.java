// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupSummary;
import dev.weir.broker.routing.RemoteQuery;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;

/// Sends group administration requests to the group coordinators on other nodes.
public interface RemoteCoordinatorClient {

    RemoteQuery<GroupDetails> describe(String group);

    RemoteQuery<Void> delete(String group);

    RemoteQuery<Void> setOffsets(
            String group,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            SortedSet<TopicIdPartition> removed);

    /// Lists the groups that a node coordinates.
    ///
    /// @return fails with an [ApiException][dev.weir.broker.error.ApiException] if the node does
    ///   not respond in time
    CompletableFuture<List<GroupSummary>> list(int nodeId, RequestContext caller);
}
