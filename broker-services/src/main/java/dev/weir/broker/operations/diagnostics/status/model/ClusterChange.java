// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.model;

import dev.weir.broker.operations.diagnostics.explain.core.ChangeDescription;
import dev.weir.metadata.record.MetadataChangeAuthor;

import java.util.Optional;

/// One entry of the metadata history.
public record ClusterChange(
        long offset,
        long timeMs,
        ChangeDescription description,
        Optional<MetadataChangeAuthor> author) {}
