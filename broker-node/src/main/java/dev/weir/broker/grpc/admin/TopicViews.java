// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.name.TopicName;
import dev.weir.replica.storage.PartitionRegistry;

/// Topics in full: the image's part and, of partitions that this node leads, the log's part.
///
/// @param partitions the node's replicas
/// @param access what callers may do
/// @param configs what counts of all that is configured
public record TopicViews(PartitionRegistry partitions, Access access, EffectiveConfigs configs) {

    /// @throws ApiException as [Access#topic]
    TopicDescription described(ClusterImage image, TopicRef ref, Caller caller) {
        return described(
                image, access.topic(image, TopicRefs.key(ref), caller, Operation.DESCRIBE));
    }

    TopicDescription described(ClusterImage image, TopicImage topic) {
        var view =
                TopicDescription.newBuilder()
                        .setName(topic.name())
                        .setId(TopicRefs.bytes(topic.topicId()))
                        .setInternal(TopicName.isInternal(topic.name()))
                        .addAllConfigs(ConfigViews.entries(configs.ofTopic(image, topic)));
        for (int number = 0; number < topic.partitions().size(); number++) {
            var state = topic.partitions().get(number);
            var partition = ImageViews.partition(number, state, image);
            partitions
                    .find(new TopicIdPartition(topic.topicId(), number))
                    .filter(replica -> !replica.isResting())
                    .map(replica -> replica.status())
                    .filter(status -> status.leading())
                    .ifPresent(
                            status ->
                                    partition
                                            .setLogStartOffset(status.logStartOffset())
                                            .setHighWatermark(status.highWatermark()));
            view.addPartitions(partition);
        }
        return view.build();
    }
}
