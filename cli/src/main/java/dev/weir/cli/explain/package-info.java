// SPDX-License-Identifier: Apache-2.0
/// The command `weir explain`, which prints a node's diagnosis of the cluster, a partition, a
/// record or a group.
@NullMarked
package dev.weir.cli.explain;

import org.jspecify.annotations.NullMarked;
