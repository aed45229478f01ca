// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.weir.api.v1.AddVoterRequest;
import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.ElectLeadersRequest;
import dev.weir.api.v1.ElectionType;
import dev.weir.api.v1.RemoveBrokerRequest;
import dev.weir.api.v1.RemoveVoterRequest;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.testkit.FreePorts;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;

/// Tests voter changes, broker removal and leader elections through the gRPC admin service of a
/// single node.
class ClusterAdminApiTest {

    @TempDir private static Path directory;
    private static TestNode node;
    private static TestApiClient client;

    @BeforeAll
    static void startNode() {
        node = TestCluster.singleNode(directory);
        client = new TestApiClient(node.channel());
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @Test
    void rejectsRemovalOfUnknownVoter() {
        var request = removal(UUID.randomUUID().toString());

        assertThat(reason(() -> client.admin().removeVoter(request)))
                .isEqualTo(ErrorReason.UNKNOWN_VOTER);
    }

    @Test
    void rejectsAddingExistingVoterWithAnotherDirectory() {
        assertThat(reason(() -> client.admin().addVoter(addition(1))))
                .isEqualTo(ErrorReason.VOTER_EXISTS);
    }

    @Test
    void rejectsRemovalOfLastVoter() {
        var voters =
                client.metadata()
                        .describeQuorum(DescribeQuorumRequest.getDefaultInstance())
                        .getVotersList();
        var directoryId = voters.getFirst().getPeerId().substring("1-".length());

        assertThat(reason(() -> client.admin().removeVoter(removal(directoryId))))
                .isEqualTo(ErrorReason.QUORUM_AT_RISK);
    }

    /// The node may process the two concurrent calls in either order.
    @Test
    void rejectsUnreachableVoterAndConcurrentVoterChange() {
        var stub = AdminServiceGrpc.newFutureStub(node.channel());
        var changes = List.of(stub.addVoter(addition(2)), stub.addVoter(addition(3)));

        assertThat(changes)
                .extracting(change -> catchThrowableOfType(ExecutionException.class, change::get))
                .extracting(rejection -> TestApiClient.rejection(rejection.getCause()).reason())
                .containsExactlyInAnyOrder(
                        ErrorReason.VOTER_CHANGE_IN_PROGRESS, ErrorReason.VOTER_NOT_READY);
    }

    @Test
    void rejectsRemovalOfVoterOrUnknownBroker() {
        assertThatThrownBy(() -> client.admin().removeBroker(broker(1)))
                .hasMessageContaining("node 1 is a voter");
        assertThat(reason(() -> client.admin().removeBroker(broker(1))))
                .isEqualTo(ErrorReason.BROKER_IN_USE);
        assertThat(reason(() -> client.admin().removeBroker(broker(7))))
                .isEqualTo(ErrorReason.UNKNOWN_BROKER);
    }

    @Test
    void preferredElectionChangesNothingWhenPreferredReplicasLead() {
        client.createTopic("elected", 3);
        var request =
                ElectLeadersRequest.newBuilder()
                        .setType(ElectionType.ELECTION_TYPE_PREFERRED)
                        .build();

        assertThat(client.admin().electLeaders(request).getElectedList()).isEmpty();
    }

    @Test
    void rejectsMissingOrInvalidFields() {
        var noHost = addition(2).toBuilder().clearHost().build();
        var noPort = addition(2).toBuilder().setPort(70_000).build();
        var noNode = addition(2).toBuilder().clearNodeId().build();
        var noType = ElectLeadersRequest.getDefaultInstance();
        var uncleanOfAll =
                ElectLeadersRequest.newBuilder()
                        .setType(ElectionType.ELECTION_TYPE_UNCLEAN)
                        .setAllowLoss(true)
                        .build();

        assertThat(reason(() -> client.admin().addVoter(noHost))).isEqualTo(invalid());
        assertThat(reason(() -> client.admin().addVoter(noPort))).isEqualTo(invalid());
        assertThat(reason(() -> client.admin().addVoter(noNode))).isEqualTo(invalid());
        assertThat(reason(() -> client.admin().removeVoter(removal("x")))).isEqualTo(invalid());
        assertThat(reason(() -> client.admin().electLeaders(noType))).isEqualTo(invalid());
        assertThat(reason(() -> client.admin().electLeaders(uncleanOfAll))).isEqualTo(invalid());
    }

    private static ErrorReason invalid() {
        return ErrorReason.INVALID_REQUEST;
    }

    private static AddVoterRequest addition(int nodeId) {
        return AddVoterRequest.newBuilder()
                .setNodeId(nodeId)
                .setDirectoryId(UUID.randomUUID().toString())
                .setHost("127.0.0.1")
                .setPort(FreePorts.next())
                .build();
    }

    private static RemoveVoterRequest removal(String directoryId) {
        return RemoveVoterRequest.newBuilder().setNodeId(1).setDirectoryId(directoryId).build();
    }

    private static RemoveBrokerRequest broker(int nodeId) {
        return RemoveBrokerRequest.newBuilder().setNodeId(nodeId).build();
    }

    private static ErrorReason reason(ThrowingCallable call) {
        return TestApiClient.rejection(call).reason();
    }
}
