// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.image.TopicsImage;
import dev.weir.replica.Partition;

import java.util.Collection;

/// Reports the heap that a node's log segments use, broken down by the user that owns each topic.
/// Stateless.
public final class SegmentMemory {

    /// The name of this resource in a [ResourceUsage].
    public static final String RESOURCE = "segments";

    private SegmentMemory() {}

    /// Returns the memory of the segments and its largest owners. Reads every partition.
    public static ResourceUsage usage(
            Collection<Partition> partitions, TopicsImage topics, long limitBytes) {
        var owners = new FairShare(limitBytes);
        for (var partition : partitions) {
            long bytes = partition.segmentHeapBytes();
            if (bytes > 0) {
                var topic = topics.topic(partition.id().topicId());
                owners.add(topic.map(TopicImage::owner).orElse(ResourceOwner.UNKNOWN), bytes);
            }
        }
        return ResourceUsage.of(RESOURCE, owners);
    }
}
