// SPDX-License-Identifier: Apache-2.0
/// Computes the changes that make a cluster match a set of cluster files. [Planner] is a pure
/// function of a [DesiredState] and a [ClusterState], so `weir diff` shows exactly what `weir
/// apply` does. Nothing in this package performs I/O.
@NullMarked
package dev.weir.cli.apply.core;

import org.jspecify.annotations.NullMarked;
