// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import dev.weir.broker.foundation.metrics.TopicErrorCounts;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

/// Removes the error counts of deleted topics, also on a node that nobody scrapes. It must be
/// subscribed to the metadata.
public record TopicErrorCleaner(TopicErrorCounts counts) implements ImageListener {

    @Override
    public void onSnapshot(ClusterImage image) {
        counts.retain(id -> image.topics().topic(id).isPresent());
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        if (!delta.deletedTopics().isEmpty()) {
            onSnapshot(image);
        }
    }
}
