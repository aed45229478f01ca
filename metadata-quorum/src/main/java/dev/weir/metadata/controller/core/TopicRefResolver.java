// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.TopicRef;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.Optional;

/// Looks up the topic that a controller command identifies by name or by id.
final class TopicRefResolver {

    private TopicRefResolver() {}

    static Optional<TopicImage> find(TopicRef topic, ClusterImage image) {
        return switch (topic) {
            case TopicRef.ByName(var name) -> image.topics().topic(name);
            case TopicRef.ById(var topicId) -> image.topics().topic(topicId);
        };
    }

    static ControllerDecision rejectUnknown(TopicRef topic) {
        return switch (topic) {
            case TopicRef.ByName _ ->
                    ControllerDecision.reject(Code.UNKNOWN_TOPIC, "there is no such topic");
            case TopicRef.ById(var topicId) ->
                    ControllerDecision.reject(
                            Code.UNKNOWN_TOPIC_ID, "there is no topic with id " + topicId);
        };
    }
}
