// SPDX-License-Identifier: Apache-2.0

/// The diagnostic logic of `weir explain`. Pure functions turn a snapshot of facts
/// ([PartitionFacts], [GroupFacts]) into [Finding]s, each with a cause and a remedy. The entry
/// points are [PartitionFindings], [RecordFindings] and [GroupFindings]. [ChangeDescription]
/// describes entries of the metadata history.
///
/// This package must not depend on partitions, logs or a wire protocol. `ExplainService` collects
/// the facts.
@NullMarked
package dev.weir.broker.operations.diagnostics.explain.core;

import org.jspecify.annotations.NullMarked;
