// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.routing.Forwarding;
import dev.weir.broker.routing.ProduceUpstream;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.Caller;
import dev.weir.common.TopicIdPartition;
import dev.weir.turns.StreamTimers;

import java.util.Optional;

/// The leaders that a node knows, and its connections to them.
public record NodeLeaders(Forwarding forwarding) implements Leaders {

    @Override
    public int nodeId() {
        return forwarding.nodeId();
    }

    @Override
    public Leadership of(TopicIdPartition partition) {
        return forwarding.leader(partition);
    }

    @Override
    public Optional<ProduceUpstream> open(
            int nodeId, Caller caller, ProduceUpstream.Events events) {
        return ProduceUpstream.open(forwarding, nodeId, caller, events);
    }

    @Override
    public long nowMs() {
        return StreamTimers.nowMs();
    }

    @Override
    public void after(long delayMs, Runnable task) {
        var _ = forwarding.timers().after(delayMs, task);
    }
}
