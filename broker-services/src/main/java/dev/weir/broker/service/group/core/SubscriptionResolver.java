// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.image.TopicsImage;
import dev.weir.regex.BoundedRegex;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Resolves the topic names and patterns of subscriptions to the topics that exist in one metadata
/// image.
///
/// Patterns are evaluated in time linear in the length of the names, so a client cannot stall the
/// coordinator with an expensive one.
public final class SubscriptionResolver {

    private final TopicsImage topics;
    private final Map<String, List<TopicImage>> byPattern = new HashMap<>();

    /// @param topics the existing topics
    public SubscriptionResolver(TopicsImage topics) {
        this.topics = topics;
    }

    /// Returns the subscribed names that are not topics, plus the pattern if it matches no visible
    /// topic. The result is the same whether or not any hidden topic exists.
    ///
    /// @param isVisible tests a topic name, which need not exist
    public List<String> missing(GroupSubscription subscription, Predicate<String> isVisible) {
        var missing = new ArrayList<String>();
        for (var name : subscription.topics()) {
            if (topics.topic(name).isEmpty()) {
                missing.add(name);
            }
        }
        var pattern = subscription.pattern();
        if (!pattern.isEmpty()
                && matching(pattern).stream().map(TopicImage::name).noneMatch(isVisible)) {
            missing.add(pattern);
        }
        // A pattern may spell out a hidden name too.
        missing.removeIf(isVisible.negate());
        return missing;
    }

    /// Returns the existing topics of a subscription, each once: first the named topics, then those
    /// that match the pattern.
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

    /// Returns the topics whose whole name matches `pattern`, excluding internal topics.
    List<TopicImage> matching(String pattern) {
        return byPattern.computeIfAbsent(pattern, this::find);
    }

    private List<TopicImage> find(String expression) {
        if (!(BoundedRegex.compile(expression) instanceof BoundedRegex pattern)) {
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
