// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.TreeSet;

/// Writes down what there was of each topic when a group began to want it. A partition that came
/// later is read from its first record, wherever members like to begin: nobody can have meant to
/// leave out records that came before anybody knew of the partition.
final class InitialPartitionTracker {

    private final String group;
    private final PersistentGroupState contents;
    private boolean isStale;

    InitialPartitionTracker(String group, PersistentGroupState contents) {
        this.group = group;
        this.contents = contents;
    }

    /// Subscriptions, or offsets from outside, may name something new.
    void markStale() {
        isStale = true;
    }

    /// Takes note of what is wanted for the first time.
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
        // What a known pattern has shown since is younger, also if it is named now.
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
                        new GroupRecord.InitialCountSaved(
                                group, TopicSelector.topic(name), initialCount),
                        contents);
            }
        }
        for (var pattern : newPatterns) {
            result.write(
                    new GroupRecord.InitialCountSaved(
                            group, TopicSelector.pattern(pattern), InitialPartitionCount.ABSENT),
                    contents);
        }
    }
}
