// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status.model;

import dev.weir.broker.explain.core.ChangeDescription;
import dev.weir.metadata.record.MetadataChangeAuthor;
import java.util.Optional;

/// One entry of the metadata history.
public record ClusterChange(
        long offset,
        long timeMs,
        ChangeDescription description,
        Optional<MetadataChangeAuthor> author) {}
