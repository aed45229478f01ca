// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;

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
    ///
    /// @param hasRoomFor tests whether a number of bytes fits the memory limit. A topic for which
    ///   the group has only offsets is otherwise recorded when a member subscribes to it
    void update(ClusterImage image, LongPredicate hasRoomFor, CoordinatorResult result) {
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
        addTopicsWithOffsets(names, image, hasRoomFor);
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

    private void addTopicsWithOffsets(
            Set<String> names, ClusterImage image, LongPredicate hasRoomFor) {
        var added = new TreeSet<String>();
        for (var partition : contents.offsets().keySet()) {
            image.topics().topic(partition.topicId()).ifPresent(topic -> added.add(topic.name()));
        }
        added.removeIf(names::contains);
        long bytes =
                added.stream()
                        .map(TopicSelector::topic)
                        .filter(selector -> contents.initialCount(selector).isEmpty())
                        .mapToLong(GroupHeapSizes::ofInitialCount)
                        .sum();
        if (hasRoomFor.test(bytes)) {
            names.addAll(added);
        }
    }
}
