// SPDX-License-Identifier: Apache-2.0
/// The commands that manage a cluster from files: `weir export`, `weir diff` and `weir apply`.
///
/// The package `files` parses the files, [ClusterReader] reads the cluster, and the package `core`
/// computes a plan from the two. [PlanValidator] has the nodes check the plan, and [PlanExecutor]
/// carries it out.
@NullMarked
package dev.weir.cli.apply;

import org.jspecify.annotations.NullMarked;
