// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import java.util.function.LongConsumer;

/// Where a partition reaches beyond its replica.
///
/// @param links to the other replicas
/// @param controller to the controller
/// @param onBytesHeld told of bytes of produces that followers are still to be sent: how many, when
///   they begin to be kept for that; the same, negative, when they are not kept any more. Any
///   thread; must not block or do others' work
public record PartitionPorts(
        ReplicaLinks links, ReplicaControllerChannel controller, LongConsumer onBytesHeld) {

    /// Leads nowhere: everything is lost, nothing is admitted.
    public static final PartitionPorts NONE =
            new PartitionPorts(ReplicaLinks.NONE, ReplicaControllerChannel.NONE);

    /// Ports of a node that does not count its memory.
    public PartitionPorts(ReplicaLinks links, ReplicaControllerChannel controller) {
        this(links, controller, _ -> {});
    }
}
