// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.HostPort;
import dev.weir.broker.config.LoopbackCheck;
import dev.weir.broker.config.Voter;
import dev.weir.broker.lifecycle.ConnectionCheck;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumStatus;

import java.util.List;
import java.util.stream.Collectors;

/// What a starting node waits for before it can register: that somebody leads the quorum, and that
/// this node belongs to it. Both may need a person, who is told here.
final class QuorumEntry {

    private final MetadataQuorum quorum;
    private final BrokerConfig config;

    QuorumEntry(MetadataQuorum quorum, BrokerConfig config) {
        this.quorum = quorum;
        this.config = config;
    }

    /// How it stands now, in one line. May block for seconds, because it contacts the voters.
    String describe() {
        if (!quorum.isVoter()) {
            return waitsToBeAdded();
        }
        var leader = quorum.leaderHint();
        return leader.isPresent()
                ? "node "
                        + leader.getAsInt()
                        + " leads the metadata quorum"
                        + loopbackLeader(leader.getAsInt())
                : quorum.admissionObstacle().orElseGet(this::waitsForAMajority);
    }

    /// Explains why a controller on another machine cannot be reached, if its address is the cause.
    private String loopbackLeader(int leaderId) {
        var internal =
                NodeMetadata.address(quorum.image(), leaderId)
                        .map(endpoint -> new HostPort(endpoint.host(), endpoint.port()))
                        .filter(HostPort::isLoopback);
        if (internal.isEmpty()
                || quorum.status().voters().stream()
                        .filter(voter -> voter.nodeId() == leaderId)
                        .noneMatch(voter -> LoopbackCheck.isRemote(address(voter)))) {
            return "";
        }
        return ", but is registered with the loopback address %s: correct its internal.listen.address and restart it"
                .formatted(internal.get());
    }

    private String waitsToBeAdded() {
        var self =
                new Voter(
                        config.nodeId(),
                        config.quorumAdvertisedAddress(),
                        quorum.identity().directoryId());
        return "this node's metadata directory is no voter of the quorum; waiting for: weir cluster"
                + " add-voter "
                + self
                + " --bootstrap HOST:PORT of a node that runs. If another running node has node.id="
                + config.nodeId()
                + ", give this one an unused id instead";
    }

    private String waitsForAMajority() {
        var voters = quorum.status().voters();
        return "no leader of the metadata quorum yet; waiting for a majority of its voters: "
                + voters.stream().map(this::describe).collect(Collectors.joining(", "))
                + moved(voters, config.nodeId(), config.quorumAdvertisedAddress().toString())
                + LoopbackCheck.misleadingName(
                                "quorum.listen.address", config.quorumListenAddress())
                        .map(text -> "; " + text)
                        .orElse("");
    }

    private String describe(QuorumStatus.VoterStatus voter) {
        var address = address(voter);
        var state =
                voter.nodeId() == config.nodeId()
                        ? "this node"
                        : ConnectionCheck.describe(address.host(), address.port());
        return "%d@%s (%s)".formatted(voter.nodeId(), address, state);
    }

    /// Returns the address that Ratis connects to: `quorum.voters` overrides the log.
    private HostPort address(QuorumStatus.VoterStatus voter) {
        return config.quorumVoters().stream()
                .filter(listed -> voter.directoryId().equals(listed.directoryId()))
                .map(Voter::address)
                .findFirst()
                .orElseGet(() -> HostPort.parse(voter.address()));
    }

    /// Where the others look for this node, if it is no longer there: the majority may be well, and
    /// only not find it.
    static String moved(List<QuorumStatus.VoterStatus> voters, int nodeId, String address) {
        return voters.stream()
                .filter(voter -> voter.nodeId() == nodeId && !voter.address().equals(address))
                .findFirst()
                .map(
                        voter ->
                                "; they look for this node at %s, and it is at %s: if it moved, see 'Replace a machine' in docs/operations.md"
                                        .formatted(voter.address(), address))
                .orElse("");
    }
}
