// SPDX-License-Identifier: Apache-2.0
/// Detects that this node is stalled or is overloaded by garbage collection. The node's heartbeats
/// report the results to the controller.
@NullMarked
package dev.weir.broker.cluster.overload;

import org.jspecify.annotations.NullMarked;
