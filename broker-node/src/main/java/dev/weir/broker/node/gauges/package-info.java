// SPDX-License-Identifier: Apache-2.0
/// Exports the state of the node and of the cluster as metrics.
@NullMarked
package dev.weir.broker.node.gauges;

import org.jspecify.annotations.NullMarked;
