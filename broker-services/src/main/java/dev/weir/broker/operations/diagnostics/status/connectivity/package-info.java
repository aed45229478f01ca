// SPDX-License-Identifier: Apache-2.0
/// Checks whether this node can reach the addresses of the other nodes, for the health evaluation.
@NullMarked
package dev.weir.broker.operations.diagnostics.status.connectivity;

import org.jspecify.annotations.NullMarked;
