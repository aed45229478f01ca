// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.core;

import dev.weir.metadata.image.ClusterImage;

import java.util.UUID;
import java.util.function.Predicate;

/// Tells which topics and groups a caller is authorized to describe, so that reports about the
/// whole cluster can hide the others. The code that builds such a report still includes hidden
/// topics and groups in its decisions and totals, but must not name or describe them.
///
/// @param topics returns whether the caller may see a topic with this name, which need not exist
/// @param groups returns whether the caller may see a group with this name, which need not exist
public record Visibility(Predicate<String> topics, Predicate<String> groups) {
    /// Hides nothing.
    public static final Visibility ALL = new Visibility(_ -> true, _ -> true);

    /// Stands for the name of a hidden topic's partition in a message.
    public static final String HIDDEN_PARTITION = "a hidden partition";

    /// The argument for which `topics` tells whether topics of any name are visible. It is not a
    /// valid topic name.
    public static final String EVERY_TOPIC = "*";

    /// Returns whether no topic is hidden, including those that are not in `image`. Only then may
    /// the caller see text that was written without regard to its visibility.
    public boolean showsEveryTopic(ClusterImage image) {
        return topics.test(EVERY_TOPIC)
                && image.topics().all().stream().allMatch(topic -> topics.test(topic.name()));
    }

    /// Returns whether the topic with this id is in `image` and is hidden.
    public boolean hides(ClusterImage image, UUID topicId) {
        return image.topics()
                .topic(topicId)
                .filter(topic -> !topics.test(topic.name()))
                .isPresent();
    }

    /// Returns a name such as `orders-3`, or [#HIDDEN_PARTITION].
    public String partitionName(String topic, int partition) {
        return topics.test(topic) ? topic + "-" + partition : HIDDEN_PARTITION;
    }
}
