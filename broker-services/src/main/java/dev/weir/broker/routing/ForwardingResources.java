// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;

import java.util.function.Function;

/// The dependencies shared by all requests and streams that this node forwards to partition leaders
/// on other nodes.
///
/// @param nodeId the id of this node
/// @param leaders looks up a partition's leader in the latest metadata image
/// @param peers the connections to other nodes
/// @param timers schedules leader lookups while a request waits for a leader
/// @param fetchMemory limits the records fetched from other nodes and not yet sent to clients
public record ForwardingResources(
        int nodeId,
        Function<TopicIdPartition, Leadership> leaders,
        PeerChannels peers,
        StreamTimer timers,
        FetchMemoryLimiter fetchMemory) {

    public Leadership leader(TopicIdPartition partition) {
        return leaders.apply(partition);
    }
}
