// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// The state of the metadata Raft quorum, as seen by the node that responded.
public sealed interface QuorumDescription permits Results.QuorumDescriptionImpl {

    /// Returns the node ID of the quorum leader, or empty during an election.
    OptionalInt leaderId();

    /// Returns the current Raft term.
    long term();

    /// Returns the index of the last committed entry in the metadata log.
    long committedIndex();

    /// Returns the index of the last entry that the node has applied.
    long appliedIndex();

    /// Returns the voting members.
    List<Voter> voters();

    /// Returns the brokers that replicate the metadata without voting.
    List<Observer> observers();

    /// A broker that receives the metadata but does not vote.
    sealed interface Observer permits Results.ObserverImpl {

        /// Returns the broker's node ID.
        int nodeId();

        /// Returns the last log index that it has, inclusive; empty if it or the leader did not
        /// respond.
        OptionalLong matchIndex();
    }

    /// A voting member of the quorum.
    sealed interface Voter permits Results.VoterImpl {

        /// Returns the voter's node ID.
        int nodeId();

        /// Returns its Raft peer ID, which includes the ID of its metadata directory.
        String peerId();

        /// Returns its `HOST:PORT`.
        String address();

        /// Returns the last log index that it is known to have, inclusive; empty if unknown.
        OptionalLong matchIndex();

        /// Returns the ID of the voter's metadata directory. A node whose disk was replaced has a
        /// new ID and counts as a different voter.
        default String directoryId() {
            return peerId().substring(peerId().indexOf('-') + 1);
        }
    }
}
