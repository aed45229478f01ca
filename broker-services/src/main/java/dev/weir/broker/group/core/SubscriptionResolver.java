// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.limits.core.BoundedPattern;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.image.TopicsImage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Which topics subscriptions mean, in one state of the metadata.
///
/// A pattern is evaluated in time linear to the names: whoever sends one cannot hold others up.
public final class SubscriptionResolver {

    private final TopicsImage topics;
    private final Map<String, List<TopicImage>> byPattern = new HashMap<>();

    /// @param topics there are
    public SubscriptionResolver(TopicsImage topics) {
        this.topics = topics;
    }

    /// What a member wants and what is no topic: names, and the pattern if no name matches it.
    public List<String> missing(GroupSubscription subscription) {
        var missing = new ArrayList<String>();
        for (var name : subscription.topics()) {
            if (topics.topic(name).isEmpty()) {
                missing.add(name);
            }
        }
        var pattern = subscription.pattern();
        if (!pattern.isEmpty() && matching(pattern).isEmpty()) {
            missing.add(pattern);
        }
        return missing;
    }

    /// The topics that exist and that a member wants, each once, by name.
    public List<TopicImage> resolve(GroupSubscription subscription) {
        var subscribed = new ArrayList<TopicImage>();
        for (var name : subscription.topics()) {
            topics.topic(name).ifPresent(subscribed::add);
        }
        if (!subscription.pattern().isEmpty()) {
            for (var topic : matching(subscription.pattern())) {
                if (!subscription.topics().contains(topic.name())) {
                    subscribed.add(topic);
                }
            }
        }
        return subscribed;
    }

    /// The topics whose whole name matches.
    List<TopicImage> matching(String pattern) {
        return byPattern.computeIfAbsent(pattern, this::find);
    }

    private List<TopicImage> find(String expression) {
        if (!(BoundedPattern.compile(expression) instanceof BoundedPattern pattern)) {
            // New subscriptions are validated, but an earlier version may have stored this one.
            return List.of();
        }
        var matching = new ArrayList<TopicImage>();
        for (var entry : topics.idByName().entrySet()) {
            if (!TopicNameValidator.isInternal(entry.getKey()) && pattern.matches(entry.getKey())) {
                topics.topic(entry.getValue()).ifPresent(matching::add);
            }
        }
        return matching;
    }
}
