// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.ReassignPartitionsRequest;
import dev.weir.api.v1.ReassignmentServiceGrpc;
import dev.weir.api.v1.ReassignmentTarget;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.ReassignmentAdmin;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests that a node rejects invalid reassignment requests with a one-line error message, and
/// changes nothing.
class ReassignmentInputTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private static TestNode node;
    private static WeirClient client;
    private static ReassignmentAdmin admin;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory);
        client = WeirClient.connect("127.0.0.1:" + node.node().port());
        client.admin().createTopic(NewTopic.of("t", 1), false);
        admin = client.admin().reassignments();
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    private static void assertRejected(ThrowingCallable call, ErrorReason reason, String message) {
        long offset = admin.list().getMetadataOffset();
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        ClientException.Rejected.class,
                        e -> assertThat(e.reason()).isEqualTo(reason.name()))
                .hasMessageContaining(message);
        assertThat(admin.list().getMetadataOffset()).isEqualTo(offset);
    }

    private static ThrowingCallable reassign(TopicPartition partition, Integer... target) {
        return () -> admin.reassign(Map.of(partition, List.of(target)), false);
    }

    @Test
    void rejectsUnknownTopicsAndPartitions() {
        var unknown = ErrorReason.UNKNOWN_TOPIC_OR_PARTITION;
        assertRejected(reassign(new TopicPartition("missing", 0), 1), unknown, "there is no topic");
        assertRejected(reassign(new TopicPartition("t", 1), 1), unknown, "has no partition 1");
        assertRejected(() -> admin.list("missing"), unknown, "there is no topic");
        assertRejected(
                () -> admin.changeReplicationFactor("missing", 1, false),
                unknown,
                "there is no topic");
    }

    @Test
    void rejectsInvalidReplicaLists() {
        var invalid = ErrorReason.INVALID_REPLICA_ASSIGNMENT;
        assertRejected(reassign(PARTITION, 7), invalid, "there is no node 7; choose from [1]");
        assertRejected(reassign(PARTITION, 1, 1), invalid, "node 1 is listed twice");
        assertRejected(reassign(PARTITION), invalid, "name at least one node");
    }

    @Test
    void rejectsMalformedRequests() {
        assertRejected(
                () -> admin.reassign(Map.of(), false),
                ErrorReason.INVALID_REQUEST,
                "must not be empty");
        assertRejected(
                () -> admin.cancel(List.of()), ErrorReason.INVALID_REQUEST, "not empty otherwise");
        assertRejected(
                () -> admin.decommission(0, false), ErrorReason.INVALID_REQUEST, "at least 1");

        var target = ReassignmentTarget.newBuilder().addTargetReplicas(1);
        target.getTopicBuilder().setName("t");
        var request = ReassignPartitionsRequest.newBuilder().addPartitions(target);
        var stub = ReassignmentServiceGrpc.newBlockingStub(node.channel());
        assertThatThrownBy(
                        () ->
                                stub.reassignPartitions(
                                        request.clone().addPartitions(target).build()))
                .hasMessageContaining("lists t-0 twice");
        assertThatThrownBy(
                        () ->
                                stub.reassignPartitions(
                                        request.clone()
                                                .addPartitions(target.setPartition(-1))
                                                .build()))
                .hasMessageContaining("has no partition -1");
    }

    @Test
    void rejectsCancelWithoutReassignment() {
        assertRejected(
                () -> admin.cancel(List.of(PARTITION)),
                ErrorReason.NO_REASSIGNMENT_IN_PROGRESS,
                "t-0 is not being reassigned");
        assertThat(admin.cancelAll().getCancelledPartitions()).isZero();
    }

    @Test
    void rejectsChangesThatNeedMoreNodes() {
        var invalid = ErrorReason.INVALID_REPLICATION_FACTOR;
        assertRejected(
                () -> admin.changeReplicationFactor("t", 2, false),
                invalid,
                "2 replicas need 2 nodes");
        assertRejected(() -> admin.changeReplicationFactor("t", 0, false), invalid, "at least 1");
        assertRejected(() -> admin.decommission(1, false), invalid, "no other node would remain");
    }

    @Test
    void rejectsDecommissionOfUnknownNode() {
        assertRejected(
                () -> admin.decommission(7, true),
                ErrorReason.UNKNOWN_BROKER,
                "there is no node 7");
        assertRejected(
                () -> admin.cancelDecommission(7),
                ErrorReason.UNKNOWN_BROKER,
                "there is no node 7");
    }

    @Test
    void balanceOfOneNodeReportsItsDiskAndChangesNothing() {
        var plan = admin.balance(false).getPlan();

        assertThat(plan.getTotalPartitions()).isZero();
        assertThat(plan.getNodes(0).getDisks(0).getTotalBytes()).isPositive();
    }
}
