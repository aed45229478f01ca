// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.address.HostPort;
import dev.weir.address.VoterConfig;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.common.Endpoint;
import dev.weir.metadata.quorum.QuorumStatus.VoterStatus;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;

/// Tests how [QuorumJoinStatus] diagnoses wrong voter addresses and voter lists.
class QuorumJoinStatusTest {

    private static final List<VoterStatus> VOTERS =
            List.of(
                    new VoterStatus(1, UUID.randomUUID(), "10.0.0.1:9401"),
                    new VoterStatus(3, UUID.randomUUID(), "10.0.0.3:9401"));

    @Test
    void reportsChangedVoterAddress() {
        assertThat(QuorumJoinStatus.describeAddressChange(VOTERS, 3, "10.0.0.13:9401"))
                .contains("expect this node at 10.0.0.3:9401, but its address is 10.0.0.13:9401");
    }

    @Test
    void reportsNothingForUnchangedVoterAddress() {
        assertThat(QuorumJoinStatus.describeAddressChange(VOTERS, 3, "10.0.0.3:9401")).isEmpty();
    }

    @Test
    void reportsLoopbackAddressOfAVoterOnAnotherHost() {
        var problem =
                QuorumJoinStatus.loopbackVoter(
                                1,
                                HostPort.parse("127.0.0.1:9401"),
                                new Endpoint("10.0.0.1", 9402),
                                "10.0.0.2")
                        .orElseThrow();

        assertThat(problem.code()).isEqualTo(HealthCode.VOTER_ADDRESS_LOOPBACK);
        assertThat(problem.message()).contains("voter 1", "127.0.0.1:9401", "10.0.0.1");
    }

    @Test
    void acceptsLoopbackAddressOnTheSameHostAndOtherAddressesAnywhere() {
        var loopback = HostPort.parse("127.0.0.1:9401");
        var internal = new Endpoint("10.0.0.1", 9402);

        assertThat(QuorumJoinStatus.loopbackVoter(1, loopback, internal, "10.0.0.1")).isEmpty();
        assertThat(
                        QuorumJoinStatus.loopbackVoter(
                                1, loopback, new Endpoint("localhost", 9402), "127.0.0.1"))
                .isEmpty();
        assertThat(
                        QuorumJoinStatus.loopbackVoter(
                                1, HostPort.parse("10.0.0.1:9401"), internal, "10.0.0.2"))
                .isEmpty();
    }

    @Test
    void namesVotersThatTheConfigurationOmitsOrListsWithAnotherDirectory() {
        var first = listed(VOTERS.getFirst());
        var third = listed(VOTERS.getLast());
        var reformatted = new VoterConfig(3, third.address(), UUID.randomUUID());

        assertThat(QuorumJoinStatus.describeUnlistedVoters(VOTERS, List.of(first, third)))
                .isEmpty();
        assertThat(QuorumJoinStatus.describeUnlistedVoters(VOTERS, List.of(first)))
                .contains("different directory id: 3.");
        assertThat(QuorumJoinStatus.describeUnlistedVoters(VOTERS, List.of(first, reformatted)))
                .contains("different directory id: 3.");
    }

    private static VoterConfig listed(VoterStatus voter) {
        return new VoterConfig(
                voter.nodeId(), HostPort.parse(voter.address()), voter.directoryId());
    }
}
