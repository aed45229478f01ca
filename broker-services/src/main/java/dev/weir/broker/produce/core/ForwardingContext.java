// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import dev.weir.broker.routing.core.Leadership;

/// What is true while an event is decided.
///
/// @param <P> names a partition
public interface ForwardingContext<P> {

    /// Monotonic.
    long nowMs();

    /// Who leads a partition by the newest image of this node.
    Leadership leader(P partition);

    /// Whether batches of this sender for the partition are at the replica here: forwarded ones
    /// wait for them, see [BatchRoute].
    boolean isLocal(P partition);
}
