// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;

/// The changes to a member's subscription that a heartbeat carries. An empty component is
/// unchanged.
///
/// @param topics the topic names, which need not exist
/// @param pattern an RE2 expression that must match a whole topic name; the empty string removes
///   the pattern
public record SubscriptionUpdate(
        Optional<SortedSet<String>> topics,
        Optional<String> pattern,
        Optional<AssignmentStrategy> assignor,
        Optional<String> rack) {

    private static final GroupSubscription EMPTY =
            new GroupSubscription(Collections.emptySortedSet(), "", AssignmentStrategy.STICKY, "");

    /// Returns the subscription of a new member, with defaults for the empty components.
    GroupSubscription toSubscription() {
        return applyTo(EMPTY);
    }

    /// Returns whether this update changes nothing.
    boolean isEmpty() {
        return topics.isEmpty() && pattern.isEmpty() && assignor.isEmpty() && rack.isEmpty();
    }

    GroupSubscription applyTo(GroupSubscription before) {
        return new GroupSubscription(
                topics.orElse(before.topics()),
                pattern.orElse(before.pattern()),
                assignor.orElse(before.assignor()),
                rack.orElse(before.rack()));
    }
}
