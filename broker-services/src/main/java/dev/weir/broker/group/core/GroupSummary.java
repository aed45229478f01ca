// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

/// One line about a group.
///
/// @param isClassic whether the members share partitions out by themselves
public record GroupSummary(String group, State state, int members, boolean isClassic) {

    /// What a group is at.
    public enum State {
        /// It has no members.
        EMPTY,
        /// Partitions are on their way from one member to another.
        RECONCILING,
        /// Each member has what it is to have.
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
