// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

/// A consumer group's entry in a listing: its id, state, member count and protocol.
///
/// @param isClassic whether the group uses Kafka's classic protocol
public record GroupSummary(String group, State state, int members, boolean isClassic) {

    /// The state of a group, independent of its protocol.
    public enum State {
        /// The group has no members.
        EMPTY,
        /// A rebalance is in progress.
        RECONCILING,
        /// Every member has its target assignment.
        STABLE;

        public static State of(GroupSnapshot group) {
            if (group.members().isEmpty()) {
                return EMPTY;
            }
            return group.isReconciling() ? RECONCILING : STABLE;
        }
    }

    public static GroupSummary of(GroupSnapshot group) {
        return new GroupSummary(
                group.name(), State.of(group), group.members().size(), group.isClassic());
    }
}
