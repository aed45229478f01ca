// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.core.GroupSnapshot;

/// Who shares a group's partitions out, and how.
///
/// @param isClassic whether the members do, by themselves; else the cluster does
/// @param protocolType what kind of programs the members of a classic group are, in their own words
/// @param protocol how the members of a classic group share, in their own words
public record GroupProtocolInfo(boolean isClassic, String protocolType, String protocol) {

    static GroupProtocolInfo of(GroupSnapshot group) {
        return new GroupProtocolInfo(
                group.isClassic(),
                group.classic().protocolType(),
                group.classic().generation().protocol());
    }
}
