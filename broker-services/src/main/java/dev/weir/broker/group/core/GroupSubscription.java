// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/// What a member wants to read.
///
/// @param topics names, existing or not
/// @param pattern RE2 expression that whole names match; empty for none
/// @param assignor the member's vote
/// @param rack where the member runs; empty if it did not say
public record GroupSubscription(
        SortedSet<String> topics, String pattern, AssignmentStrategy assignor, String rack) {

    /// Copies the names.
    public GroupSubscription {
        topics = Collections.unmodifiableSortedSet(new TreeSet<>(topics));
    }
}
