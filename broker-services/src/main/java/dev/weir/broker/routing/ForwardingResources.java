// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;

import java.util.function.Function;

/// What the calls and streams of a node share that are carried to other nodes.
///
/// @param nodeId this node
/// @param leaders who leads a partition, by the node's newest image
/// @param peers connections to other nodes
/// @param timers looks at the image again while something waits for a leader
/// @param fetchMemory bounds the records that were fetched from other nodes and not passed on yet
public record ForwardingResources(
        int nodeId,
        Function<TopicIdPartition, Leadership> leaders,
        PeerChannels peers,
        StreamTimer timers,
        FetchMemory fetchMemory) {

    public Leadership leader(TopicIdPartition partition) {
        return leaders.apply(partition);
    }
}
