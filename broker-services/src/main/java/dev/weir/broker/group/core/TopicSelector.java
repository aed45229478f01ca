// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

/// One entry of a consumer group subscription: either a topic name or a regular expression that
/// matches topic names.
///
/// @param text the topic name or the pattern
public record TopicSelector(String text, boolean isPattern) {

    static TopicSelector topic(String name) {
        return new TopicSelector(name, false);
    }

    static TopicSelector pattern(String pattern) {
        return new TopicSelector(pattern, true);
    }
}
