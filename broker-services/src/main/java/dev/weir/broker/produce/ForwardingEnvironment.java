// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.routing.UpstreamProduceStream;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;

import java.util.Optional;

/// Provides the environment that produce forwarding needs: partition leader lookup, streams to
/// other nodes, a clock and timers.
///
/// Thread-safe.
public interface ForwardingEnvironment {

    /// Returns this node's id.
    int nodeId();

    /// Returns a partition's leader according to this node's latest metadata image.
    Leadership leaderOf(TopicIdPartition partition);

    /// Opens a produce stream to a node for one produce session.
    ///
    /// @param caller the client on whose behalf it is opened; its deadline applies to the stream
    /// @return empty if the node's address is unknown
    Optional<UpstreamProduceStream> open(
            int nodeId, RequestContext caller, UpstreamProduceStream.Listener events);

    /// Returns the monotonic time in milliseconds.
    long nowMs();

    /// Runs `task` once after `delayMs`.
    void schedule(long delayMs, Runnable task);
}
