// SPDX-License-Identifier: Apache-2.0
/// The cluster status service behind the console and the CLI. Each node reports on itself, the
/// partitions that it leads and the groups that it coordinates ([LocalNodeReporter]).
/// [ClusterStatusCollector] merges the reports, and [ClusterStatusService] runs queries on the
/// result.
///
/// Reports are requested on demand; only [NodeSymptomSampler] and other small probes run
/// continuously. Only the subpackage `wire` depends on a protocol.
@NullMarked
package dev.weir.broker.operations.diagnostics.status;

import org.jspecify.annotations.NullMarked;
