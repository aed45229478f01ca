// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.core;

import dev.weir.metadata.image.ClusterImage;

import java.util.UUID;
import java.util.function.Predicate;

/// The topics and groups that a caller may describe; all others are hidden. Code that evaluates the
/// whole cluster receives a `Visibility` with its input. Such code takes hidden topics and groups
/// into account for its decisions and totals, and consults the `Visibility` before it names or
/// describes a topic or group.
///
/// @param topics tests the name of a topic, which need not exist
/// @param groups tests the name of a group, which need not exist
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
