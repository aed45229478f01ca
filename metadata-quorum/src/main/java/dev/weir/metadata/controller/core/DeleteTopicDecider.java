// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerCommand.DeleteTopic;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.TopicDeleted;

import java.util.ArrayList;
import java.util.List;

/// Handles [DeleteTopic]: removes the topic from the metadata, or rejects the command if the topic
/// does not exist.
final class DeleteTopicDecider {

    private DeleteTopicDecider() {}

    static ControllerDecision decide(DeleteTopic command, DecisionContext context) {
        return TopicRefResolver.find(command.topic(), context.image())
                .map(
                        topic ->
                                ControllerDecision.accept(
                                        records(topic, context.image()),
                                        new CommandResult.TopicRemoved(
                                                topic.topicId(), topic.name())))
                .orElseGet(() -> TopicRefResolver.rejectUnknown(command.topic()));
    }

    private static List<MetadataRecord> records(TopicImage topic, ClusterImage image) {
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicDeleted(topic.topicId()));
        records.addAll(RemoteLogRemoval.onTopicDeleted(topic, image));
        return records;
    }
}
