// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.model;

import dev.weir.broker.operations.diagnostics.explain.core.ChangeDescription;
import dev.weir.metadata.record.MetadataChangeAuthor;

import java.util.Optional;

/// One entry in the history of changes to the cluster metadata: what changed, when, and who changed
/// it, if known.
public record ClusterChange(
        long offset,
        long timeMs,
        ChangeDescription description,
        Optional<MetadataChangeAuthor> author) {}
