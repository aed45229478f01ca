// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.routing.UpstreamProduceStream;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;

import java.util.Optional;

/// What forwarding stands on: who leads a partition, the way to that node, and time.
///
/// **Threading:** any thread.
public interface LeaderLocator {

    /// This node.
    int nodeId();

    /// By this node's newest image.
    Leadership leaderOf(TopicIdPartition partition);

    /// Opens a stream to a node for one sender.
    ///
    /// @param caller for whom it is; its deadline is the stream's
    /// @return nothing if it is not known how to reach the node
    Optional<UpstreamProduceStream> open(
            int nodeId, RequestContext caller, UpstreamProduceStream.Listener events);

    /// Monotonic time.
    long nowMs();

    /// Runs a task once, later.
    void schedule(long delayMs, Runnable task);
}
