// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

/// What a subscription names.
///
/// @param text a topic's name, or the pattern
public record TopicSelector(String text, boolean isPattern) {

    static TopicSelector topic(String name) {
        return new TopicSelector(name, false);
    }

    static TopicSelector pattern(String pattern) {
        return new TopicSelector(pattern, true);
    }
}
