// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.model;

import java.util.List;

/// One page of the history of changes to the cluster metadata.
///
/// @param earliestOffset the earliest offset in the metadata log for which history is still
///   available
public record ChangePage(List<ClusterChange> changes, long earliestOffset) {}
