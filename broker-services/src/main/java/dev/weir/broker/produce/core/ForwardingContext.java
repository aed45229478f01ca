// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import dev.weir.broker.routing.core.Leadership;

/// Supplies the current time and partition leadership to the produce forwarding state machine while
/// it handles an event.
///
/// @param <P> the type that identifies a partition
public interface ForwardingContext<P> {

    /// Returns the monotonic time in milliseconds.
    long nowMs();

    /// Returns a partition's leader according to this node's latest metadata image.
    Leadership leader(P partition);

    /// Returns whether this session has batches for the partition at the local replica. Forwarded
    /// batches wait for them; see [LocalOrForwardRouter].
    boolean isLocal(P partition);
}
