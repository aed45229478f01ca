// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.service.group.classic.core.ConsumerProtocolParser;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.GroupSummary;

/// Maps a group's type and state to the strings that Kafka uses, such as `classic` and
/// `PreparingRebalance`. Stateless.
public final class KafkaGroupStates {

    static final String DEAD = "Dead";

    private KafkaGroupStates() {}

    /// Returns the state of a share group, which never rebalances.
    public static String ofShareGroup(int memberCount) {
        return memberCount == 0 ? "Empty" : "Stable";
    }

    static String type(GroupSnapshot group) {
        return group.isConsumerProtocol() ? "consumer" : "classic";
    }

    static String protocolType(GroupSnapshot group) {
        return group.isConsumerProtocol()
                ? ConsumerProtocolParser.PROTOCOL_TYPE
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
            case PREPARING_REBALANCE -> "PreparingRebalance";
            case COMPLETING_REBALANCE -> "CompletingRebalance";
            case STABLE -> "Stable";
        };
    }
}
