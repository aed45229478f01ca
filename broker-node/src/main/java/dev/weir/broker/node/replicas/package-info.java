// SPDX-License-Identifier: Apache-2.0
/// Connects a node's replicas to the metadata, to other nodes and to the node's services.
@NullMarked
package dev.weir.broker.node.replicas;

import org.jspecify.annotations.NullMarked;
