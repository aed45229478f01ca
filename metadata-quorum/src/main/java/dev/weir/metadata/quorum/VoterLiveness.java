// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

import java.util.Comparator;
import java.util.List;

/// An immutable snapshot of how long ago each follower last responded to the quorum leader.
///
/// @param contacts the followers, most recent response first; empty if this node is not the leader
record VoterLiveness(List<LastContact> contacts) {

    VoterLiveness {
        contacts = List.copyOf(contacts);
    }

    /// The last response from one follower.
    ///
    /// @param peerId a voter, or a node that is being added as one
    /// @param elapsedMs the time since its last response
    record LastContact(RaftPeerId peerId, long elapsedMs) {}

    static VoterLiveness of(RaftServer.Division division) {
        return new VoterLiveness(
                division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                        .map(VoterLiveness::toContact)
                        .sorted(Comparator.comparingLong(LastContact::elapsedMs))
                        .toList());
    }

    private static LastContact toContact(ServerRpcProto follower) {
        return new LastContact(
                RaftPeerId.valueOf(follower.getId().getId()), follower.getLastRpcElapsedTimeMs());
    }

    List<RaftPeerId> peerIds() {
        return contacts.stream().map(LastContact::peerId).toList();
    }

    /// Returns whether a voter has responded within the last `withinMs` milliseconds.
    boolean isLive(RaftPeerId peerId, long withinMs) {
        return contacts.stream()
                .anyMatch(other -> other.peerId().equals(peerId) && other.elapsedMs() <= withinMs);
    }
}
