// SPDX-License-Identifier: Apache-2.0

/// Assembles a node from its components and controls their startup and shutdown order.
///
/// [BrokerNode] owns all components, [ServiceWiring] creates the services and their handlers, and
/// [NodeListeners] opens the ports. The broker's logic is in the subpackages.
@NullMarked
package dev.weir.broker;

import org.jspecify.annotations.NullMarked;
