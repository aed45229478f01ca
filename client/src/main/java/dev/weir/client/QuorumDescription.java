// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// The state of the metadata Raft quorum, as seen by the node that responded.
///
/// @param leaderId the node ID of the quorum leader, or empty during an election
/// @param term the current Raft term
/// @param committedIndex the index of the last committed entry in the metadata log
/// @param appliedIndex the index of the last entry that the node has applied
/// @param voters the voting members
/// @param observers the brokers that replicate the metadata without voting
public record QuorumDescription(
        OptionalInt leaderId,
        long term,
        long committedIndex,
        long appliedIndex,
        List<Voter> voters,
        List<Observer> observers) {

    /// A broker that receives the metadata but does not vote.
    ///
    /// @param nodeId the broker's node ID
    /// @param matchIndex the last log index that it has, inclusive; empty if it or the leader did
    ///   not respond
    public record Observer(int nodeId, OptionalLong matchIndex) {}

    /// A voting member of the quorum.
    ///
    /// @param nodeId the voter's node ID
    /// @param peerId its Raft peer ID, which includes the ID of its metadata directory
    /// @param address its `HOST:PORT`
    /// @param matchIndex the last log index that it is known to have, inclusive; empty if unknown
    public record Voter(int nodeId, String peerId, String address, OptionalLong matchIndex) {

        /// Returns the ID of the voter's metadata directory. A node whose disk was replaced has a
        /// new ID and counts as a different voter.
        public String directoryId() {
            return peerId.substring(peerId.indexOf('-') + 1);
        }
    }
}
