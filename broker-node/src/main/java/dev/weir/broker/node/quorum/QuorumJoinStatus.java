// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.address.HostPort;
import dev.weir.address.VoterConfig;
import dev.weir.broker.cluster.lifecycle.PeerConnectionDiagnostics;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.LoopbackCheck;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.Endpoint;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumStatus;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Builds the log messages that tell an operator why a starting voter cannot register yet: the
/// metadata quorum has no leader, which may require manual action.
final class QuorumJoinStatus {

    private final MetadataQuorum quorum;
    private final BrokerConfig config;

    QuorumJoinStatus(MetadataQuorum quorum, BrokerConfig config) {
        this.quorum = quorum;
        this.config = config;
    }

    /// Returns the current status in one line. May block for seconds, because it contacts the
    /// voters.
    String describe() {

        var leader = quorum.leaderHint();
        return leader.isPresent()
                ? "node "
                        + leader.getAsInt()
                        + " leads the metadata quorum"
                        + describeLoopbackLeader(leader.getAsInt())
                : quorum.admissionBlocker()
                        .map(blocker -> blocker + describeAddressChange())
                        .orElseGet(this::describeWaitForMajority);
    }

    /// Returns a problem if this node connects to a voter on another host at a loopback address.
    /// That voter can keep leading, but cannot rejoin once it has stopped. Does not block.
    Optional<NodeProblem> loopbackVoter() {
        var image = quorum.image();
        var localHost = config.internalAdvertisedAddress().host();
        return quorum.status().voters().stream()
                .filter(voter -> voter.nodeId() != config.nodeId())
                .flatMap(
                        voter ->
                                NodeMetadataAccess.address(image, voter.nodeId())
                                        .flatMap(
                                                internal ->
                                                        loopbackVoter(
                                                                voter.nodeId(),
                                                                address(voter),
                                                                internal,
                                                                localHost))
                                        .stream())
                .findFirst();
    }

    /// Returns a problem if a voter on another host is addressed through loopback.
    ///
    /// @param address the quorum address at which this node connects to the voter
    /// @param internal the internal address with which the voter's node has registered
    /// @param localHost the host of this node's internal address
    static Optional<NodeProblem> loopbackVoter(
            int voterId, HostPort address, Endpoint internal, String localHost) {
        if (!address.isLoopback()
                || internal.isLoopback()
                || internal.host().equalsIgnoreCase(localHost)) {
            return Optional.empty();
        }
        return Optional.of(
                new NodeProblem(
                        HealthCode.VOTER_ADDRESS_LOOPBACK,
                        "it connects to voter %d at the loopback address %s, but that node runs on %s"
                                .formatted(voterId, address, internal.host()),
                        "Voter %d cannot rejoin the quorum after a restart. Put its real address in quorum.listen.address and in its own entry of quorum.voters on node %d, and restart that node."
                                .formatted(voterId, voterId)));
    }

    /// Explains why a controller on another machine cannot be reached, if its address is the cause.
    private String describeLoopbackLeader(int leaderId) {
        var internal =
                NodeMetadataAccess.address(quorum.image(), leaderId)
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

    private String describeWaitForMajority() {
        var voters = quorum.status().voters();
        return "the metadata quorum has no leader yet; waiting for a majority of its voters: "
                + voters.stream().map(this::describe).collect(Collectors.joining(", "))
                + describeAddressChange()
                + describeUnlistedVoters(voters, config.quorumVoters())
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
                        : PeerConnectionDiagnostics.describe(address.host(), address.port());
        return "%d@%s (%s)".formatted(voter.nodeId(), address, state);
    }

    private HostPort address(QuorumStatus.VoterStatus voter) {
        return HostPort.parse(quorum.addressInUse(voter));
    }

    /// Names the voters that `quorum.voters` omits or lists with another directory, because an
    /// operator may expect that editing the list has replaced them. Empty if there are none.
    static String describeUnlistedVoters(
            List<QuorumStatus.VoterStatus> voters, List<VoterConfig> listed) {
        var ids =
                voters.stream()
                        .filter(voter -> listed.stream().noneMatch(each -> isSame(each, voter)))
                        .map(voter -> String.valueOf(voter.nodeId()))
                        .collect(Collectors.joining(", "));
        return ids.isEmpty() || listed.isEmpty()
                ? ""
                : "; these current voters are missing from quorum.voters or are listed there with a"
                        + " different directory id: "
                        + ids
                        + ". Editing quorum.voters does not change the voters, and a reformatted"
                        + " node does not count towards the majority. An outdated list is normal"
                        + " after 'weir cluster voters'";
    }

    private static boolean isSame(VoterConfig listed, QuorumStatus.VoterStatus voter) {
        return listed.nodeId() == voter.nodeId()
                && (listed.directoryId() == null
                        || voter.directoryId().equals(listed.directoryId()));
    }

    private String describeAddressChange() {
        return describeAddressChange(
                quorum.status().voters(),
                config.nodeId(),
                config.quorumAdvertisedAddress().toString());
    }

    /// Returns a hint if the quorum has recorded a different address for this node, or an empty
    /// string. The majority may then be healthy but unable to reach this node.
    static String describeAddressChange(
            List<QuorumStatus.VoterStatus> voters, int nodeId, String address) {
        return voters.stream()
                .filter(voter -> voter.nodeId() == nodeId && !voter.address().equals(address))
                .findFirst()
                .map(
                        voter ->
                                "; the other voters expect this node at %s, but its address is %s: if it moved, put that address in its own entry of quorum.voters; see docs/guides/operations.md#change-the-address-of-an-existing-node"
                                        .formatted(voter.address(), address))
                .orElse("");
    }
}
