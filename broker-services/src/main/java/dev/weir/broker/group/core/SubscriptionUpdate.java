// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;

/// What a member wants to read other than before. Empty: as before.
///
/// @param topics names, existing or not
/// @param pattern RE2 expression that whole names match; of no length for none
public record SubscriptionUpdate(
        Optional<SortedSet<String>> topics,
        Optional<String> pattern,
        Optional<AssignmentStrategy> assignor,
        Optional<String> rack) {

    private static final GroupSubscription EMPTY =
            new GroupSubscription(Collections.emptySortedSet(), "", AssignmentStrategy.STICKY, "");

    /// What a member wants that wanted nothing before.
    GroupSubscription toSubscription() {
        return applyTo(EMPTY);
    }

    /// Whether the subscription stays as it is.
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
