// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

/// Members that came together at one time, and how they share their work.
///
/// @param number rises with each; 0: there was none yet
/// @param protocolType what kind of programs they are, in their own words: `consumer`, `connect`
/// @param protocol by which they share; empty if there are no members
/// @param leaderId the member that shares the work out; empty if there are no members
/// @param members how many there are. Fewer in the log, or some of another generation: the
///   coordinator ended while it wrote them down
public record Generation(
        int number, String protocolType, String protocol, String leaderId, int members) {

    /// Before the first.
    public static final Generation NONE = new Generation(0, "", "", "", 0);

    /// The same members; the leader has another id.
    Generation withLeader(String newLeaderId) {
        return new Generation(number, protocolType, protocol, newLeaderId, members);
    }
}
