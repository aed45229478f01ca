// SPDX-License-Identifier: Apache-2.0

/// Assembles a node from its components and controls their startup and shutdown order.
///
/// [BrokerNode] runs the startup phases: [StoragePhase], [MetadataPhase], [ReplicationPhase],
/// [ServicePhase], [ListenerPhase] and [RegistrationPhase]. They assemble the node from the classes
/// in `node`. The broker's logic is in the other subpackages.
@NullMarked
package dev.weir.broker;

import org.jspecify.annotations.NullMarked;
