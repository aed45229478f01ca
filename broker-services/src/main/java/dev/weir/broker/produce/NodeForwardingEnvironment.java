// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.routing.UpstreamProduceStream;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;

import java.util.Optional;

/// The production [ForwardingEnvironment], which finds partition leaders in this node's metadata
/// and opens produce streams to them over its internal connections.
public record NodeForwardingEnvironment(ForwardingResources forwarding)
        implements ForwardingEnvironment {

    @Override
    public int nodeId() {
        return forwarding.nodeId();
    }

    @Override
    public Leadership leaderOf(TopicIdPartition partition) {
        return forwarding.leader(partition);
    }

    @Override
    public Optional<UpstreamProduceStream> open(
            int nodeId, RequestContext caller, UpstreamProduceStream.Listener events) {
        return UpstreamProduceStream.open(forwarding, nodeId, caller, events);
    }

    @Override
    public long nowMs() {
        return StreamTimer.nowMs();
    }

    @Override
    public void schedule(long delayMs, Runnable task) {
        var _ = forwarding.timers().schedule(delayMs, task);
    }
}
