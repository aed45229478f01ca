// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/// A group member's subscription: the topics that it consumes and its preferences for partition
/// assignment.
///
/// @param topics the topic names, which need not exist
/// @param pattern an RE2 expression that must match a whole topic name; empty for none
/// @param assignor the member's preferred assignment strategy
/// @param rack the member's rack; empty if unknown
public record GroupSubscription(
        SortedSet<String> topics, String pattern, AssignmentStrategy assignor, String rack) {

    public GroupSubscription {
        topics = Collections.unmodifiableSortedSet(new TreeSet<>(topics));
    }
}
