// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.model;

import java.util.List;

/// A page of metadata changes.
///
/// @param earliestOffset the earliest metadata offset that the history retains
public record ChangePage(List<ClusterChange> changes, long earliestOffset) {}
