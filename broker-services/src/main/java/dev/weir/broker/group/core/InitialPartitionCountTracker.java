// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.TreeSet;

/// Records each topic's partition count when a consumer group first subscribes to it.
///
/// A partition that is created later is read from its first record, regardless of the members'
/// start position. Otherwise the group would skip the records written before it discovered the
/// partition.
final class InitialPartitionCountTracker {

    private final String group;
    private final PersistentGroupState contents;
    private boolean isStale;

    InitialPartitionCountTracker(String group, PersistentGroupState contents) {
        this.group = group;
        this.contents = contents;
    }

    /// Requests an update because a subscription or an altered offset may refer to a new topic.
    void markStale() {
        isStale = true;
    }

    /// Writes the initial partition count of every newly subscribed topic and pattern.
    void update(ClusterImage image, CoordinatorResult result) {
        if (!isStale) {
            return;
        }
        isStale = false;
        var subscribed = new SubscriptionResolver(image.topics());
        var names = new TreeSet<String>();
        var patterns = new TreeSet<String>();
        for (var member : contents.members()) {
            names.addAll(member.subscription().topics());
            patterns.add(member.subscription().pattern());
        }
        patterns.remove("");
        for (var partition : contents.offsets().keySet()) {
            image.topics().topic(partition.topicId()).ifPresent(topic -> names.add(topic.name()));
        }
        // A new topic that matches an already recorded pattern was created after the subscription,
        // even if a member now also lists it by name.
        var createdLater = new TreeSet<String>();
        var newPatterns = new ArrayList<String>();
        for (var pattern : patterns) {
            boolean isKnown = contents.initialCount(TopicSelector.pattern(pattern)).isPresent();
            subscribed
                    .matching(pattern)
                    .forEach(topic -> (isKnown ? createdLater : names).add(topic.name()));
            if (!isKnown) {
                newPatterns.add(pattern);
            }
        }
        for (var name : names) {
            if (contents.initialCount(TopicSelector.topic(name)).isEmpty()) {
                var initialCount =
                        createdLater.contains(name)
                                ? InitialPartitionCount.ABSENT
                                : InitialPartitionCount.of(image.topics().topic(name));
                result.write(
                        new GroupStateRecord.InitialCountSaved(
                                group, TopicSelector.topic(name), initialCount),
                        contents);
            }
        }
        for (var pattern : newPatterns) {
            result.write(
                    new GroupStateRecord.InitialCountSaved(
                            group, TopicSelector.pattern(pattern), InitialPartitionCount.ABSENT),
                    contents);
        }
    }
}
