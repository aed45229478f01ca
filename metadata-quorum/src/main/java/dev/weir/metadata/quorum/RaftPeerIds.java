// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.common.Endpoint;
import dev.weir.metadata.record.QuorumVoter;

import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/// Converts between Weir's voter types and Ratis peers, whose ids have the form
/// `<nodeId>-<directoryId>`.
final class RaftPeerIds {

    private RaftPeerIds() {}

    static int nodeId(RaftPeerId peerId) {
        var name = peerId.toString();
        return Integer.parseInt(name.substring(0, name.indexOf('-')));
    }

    static UUID directoryId(RaftPeerId peerId) {
        var name = peerId.toString();
        return UUID.fromString(name.substring(name.indexOf('-') + 1));
    }

    static RaftPeer peer(String peerId, String host, int port) {
        return RaftPeer.newBuilder().setId(peerId).setAddress(address(host, port)).build();
    }

    /// Returns the voters' addresses by node id.
    static Map<Integer, String> addresses(List<QuorumConfig.Voter> voters) {
        var addresses = new TreeMap<Integer, String>();
        voters.forEach(voter -> addresses.put(voter.nodeId(), address(voter.host(), voter.port())));
        return addresses;
    }

    static String address(String host, int port) {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }

    static RaftPeer peer(QuorumVoter voter) {
        var endpoint = voter.endpoint();
        return peer(voter.nodeId() + "-" + voter.directoryId(), endpoint.host(), endpoint.port());
    }

    static QuorumVoter voter(RaftPeer peer) {
        return new QuorumVoter(
                nodeId(peer.getId()), directoryId(peer.getId()), Endpoint.parse(peer.getAddress()));
    }
}
