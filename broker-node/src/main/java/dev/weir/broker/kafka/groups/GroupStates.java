// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.group.classic.core.ConsumerWork;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.core.GroupSummary;

/// What Kafka's clients call the kinds and states of groups. Stateless.
final class GroupStates {

    static final String DEAD = "Dead";

    private GroupStates() {}

    static String type(GroupSnapshot group) {
        return group.isConsumerProtocol() ? "consumer" : "classic";
    }

    static String protocolType(GroupSnapshot group) {
        return group.isConsumerProtocol()
                ? ConsumerWork.PROTOCOL_TYPE
                : group.classic().protocolType();
    }

    static String state(GroupSnapshot group) {
        if (group.isConsumerProtocol()) {
            return switch (GroupSummary.State.of(group)) {
                case EMPTY -> "Empty";
                case RECONCILING -> "Reconciling";
                case STABLE -> "Stable";
            };
        }
        return switch (group.classic().state()) {
            case EMPTY -> "Empty";
            case GATHERING -> "PreparingRebalance";
            case ASSIGNING -> "CompletingRebalance";
            case STABLE -> "Stable";
        };
    }
}
