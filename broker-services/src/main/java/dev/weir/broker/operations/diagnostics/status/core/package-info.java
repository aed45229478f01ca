// SPDX-License-Identifier: Apache-2.0
/// The data model and pure logic of cluster status, without clocks, threads or I/O. [ClusterStatus]
/// merges the [NodeReport]s of all nodes. [GroupLag] and [LagTrend] describe the lag of consumer
/// groups.
@NullMarked
package dev.weir.broker.operations.diagnostics.status.core;

import org.jspecify.annotations.NullMarked;
