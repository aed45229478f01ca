// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

import java.util.Comparator;
import java.util.List;

/// The other voters as the leader heard them. Immutable, of one moment.
///
/// @param contacts who answered how long ago, the most recent first; empty on a node that does not
///   lead
record VoterLiveness(List<LastContact> contacts) {

    VoterLiveness {
        contacts = List.copyOf(contacts);
    }

    /// @param peerId the voter, or one that is about to become one
    /// @param elapsedMs since its last answer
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

    /// Whether a voter answered within `withinMs`.
    boolean isLive(RaftPeerId peerId, long withinMs) {
        return contacts.stream()
                .anyMatch(other -> other.peerId().equals(peerId) && other.elapsedMs() <= withinMs);
    }
}
