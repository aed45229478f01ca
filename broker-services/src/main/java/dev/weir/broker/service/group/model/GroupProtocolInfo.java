// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.broker.service.group.core.GroupSnapshot;

/// Describes which rebalance protocol a group uses and, for a classic group, the protocol type and
/// name that its members chose.
///
/// @param isClassic true if the members assign partitions themselves, false if the coordinator does
/// @param protocolType a classic group's protocol type, such as `consumer` or `connect`
/// @param protocol a classic group's selected protocol, such as the name of an assignor
public record GroupProtocolInfo(boolean isClassic, String protocolType, String protocol) {

    static GroupProtocolInfo of(GroupSnapshot group) {
        if (group.isConsumerProtocol()) {
            return new GroupProtocolInfo(false, "", "");
        }
        return new GroupProtocolInfo(
                group.isClassic(),
                group.classic().protocolType(),
                group.classic().generation().protocol());
    }
}
