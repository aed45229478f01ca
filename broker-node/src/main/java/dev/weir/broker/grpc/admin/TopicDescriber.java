// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.storage.PartitionRegistry;

/// Builds the gRPC description of a topic: its configuration and partition states, plus the log
/// start offset and high watermark of the partitions that this node leads.
///
/// @param partitions the replicas on this node
public record TopicDescriber(
        PartitionRegistry partitions, AccessControl access, EffectiveConfigs configs) {

    /// Resolves and describes the topic in a request.
    ///
    /// @throws ApiException see [AccessControl#resolveTopic]
    TopicDescription describe(ClusterImage image, TopicRef ref, RequestContext caller) {
        return describe(
                image, access.resolveTopic(image, TopicRefs.key(ref), caller, Operation.DESCRIBE));
    }

    TopicDescription describe(ClusterImage image, TopicImage topic) {
        var message =
                TopicDescription.newBuilder()
                        .setName(topic.name())
                        .setId(TopicRefs.bytes(topic.topicId()))
                        .setInternal(TopicNameValidator.isInternal(topic.name()))
                        .addAllConfigs(ConfigMessages.entries(configs.ofTopic(image, topic)));
        for (int number = 0; number < topic.partitions().size(); number++) {
            var state = topic.partitions().get(number);
            var partition = MetadataImageMessages.partition(number, state, image);
            partitions
                    .find(new TopicIdPartition(topic.topicId(), number))
                    .filter(replica -> !replica.isUnopened())
                    .map(replica -> replica.status())
                    .filter(status -> status.leading())
                    .ifPresent(
                            status ->
                                    partition
                                            .setLogStartOffset(status.logStartOffset())
                                            .setHighWatermark(status.highWatermark()));
            message.addPartitions(partition);
        }
        return message.build();
    }
}
