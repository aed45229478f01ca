// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

/// One entry of a consumer group subscription: either a topic name or a regular expression that
/// matches topic names. It is ordered, so that hash maps stay fast if clients choose names with
/// equal hash codes.
///
/// @param text the topic name or the pattern
public record TopicSelector(String text, boolean isPattern) implements Comparable<TopicSelector> {

    static TopicSelector topic(String name) {
        return new TopicSelector(name, false);
    }

    static TopicSelector pattern(String pattern) {
        return new TopicSelector(pattern, true);
    }

    @Override
    public int compareTo(TopicSelector other) {
        return isPattern == other.isPattern
                ? text.compareTo(other.text)
                : Boolean.compare(isPattern, other.isPattern);
    }
}
