// SPDX-License-Identifier: Apache-2.0
/// The pure logic of planning and monitoring reassignments, without clocks, threads or I/O.
/// [ReassignmentPlanner] chooses target replicas, and [ReassignmentReport] describes their
/// progress. Both are functions of a [ClusterUsage].
@NullMarked
package dev.weir.broker.operations.reassignment.core;

import org.jspecify.annotations.NullMarked;
