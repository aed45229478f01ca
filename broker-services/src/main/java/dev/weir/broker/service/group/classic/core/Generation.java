// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

/// A generation of a classic group: the result of one rebalance, with its number, selected protocol
/// and leader.
///
/// @param number increases with each rebalance; 0 before the first
/// @param protocolType the members' protocol type, such as `consumer` or `connect`
/// @param protocol the selected protocol; empty if there are no members
/// @param leaderId the member that computes the assignment; empty if there are no members, or if
///   the coordinator computes it
/// @param members the member count. If the log holds fewer members, or members of another
///   generation, the coordinator stopped while it was persisting them
public record Generation(
        int number, String protocolType, String protocol, String leaderId, int members) {

    /// The value before the first rebalance.
    public static final Generation NONE = new Generation(0, "", "", "", 0);

    Generation withLeader(String newLeaderId) {
        return new Generation(number, protocolType, protocol, newLeaderId, members);
    }
}
