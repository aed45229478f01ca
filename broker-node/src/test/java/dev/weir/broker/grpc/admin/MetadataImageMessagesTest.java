// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.Membership;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.catalog.TestMetadataReads;
import dev.weir.common.Endpoint;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.watch.ImageWatchEvent;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/// Tests that the updates sent to a client that watches the metadata include reassignments and
/// changes of cluster membership.
class MetadataImageMessagesTest {

    private static final UUID TOPIC = new UUID(1, 1);
    private static final UUID DIRECTORY = new UUID(2, 1);

    @Test
    void carriesTargetReplicasAddedReplicasAndMembership() {
        var address = new Endpoint("127.0.0.1", 9400);
        var broker =
                new BrokerRegistration(
                        1,
                        new UUID(3, 1),
                        1,
                        address,
                        address,
                        Optional.empty(),
                        List.of(DIRECTORY),
                        1,
                        3);
        var state = PartitionState.builder(List.of(1), List.of(DIRECTORY)).build();
        var reassigning =
                state.toBuilder()
                        .replicas(List.of(1, 2), List.of(DIRECTORY, new UUID(2, 2)))
                        .targetReplicas(List.of(2))
                        .partitionEpoch(1)
                        .build();
        var activation =
                new MetadataBatch(1, 0, List.of(new ControllerActivated(1, 1)), Optional.empty());
        var before =
                ((ApplyResult.Applied) ClusterImage.EMPTY.apply(activation, 1, 1))
                        .image()
                        .with(
                                List.of(
                                        new BrokerRegistered(broker),
                                        new TopicCreated(TOPIC, "t"),
                                        new PartitionCreated(TOPIC, 0, state)));
        var batch =
                new MetadataBatch(
                        1,
                        1,
                        List.of(
                                new ReplicasChanged(TOPIC, 0, reassigning),
                                BrokerMembershipChanged.of(
                                        broker, BrokerMembership.DECOMMISSIONING)),
                        Optional.empty());
        var applied = (ApplyResult.Applied) before.apply(batch, 1, 2);

        var event = new ImageWatchEvent.Delta(applied.image(), applied.delta());
        var update =
                TestMetadataReads.of(before, Authorizer.ALLOW_ALL, event)
                        .watch(TestCallers.ANONYMOUS, OptionalLong.empty(), () -> {})
                        .poll()
                        .orElseThrow();
        var delta =
                new MetadataImageMessages(update.view()).delta(update.changes().orElseThrow(), 0);

        var partition = delta.getChanges(0).getPartitionChanged().getPartition();
        assertThat(partition.getTargetReplicasList()).containsExactly(2);
        assertThat(partition.getAddedReplicasList()).containsExactly(2);
        assertThat(delta.getChanges(1).getBrokerChanged().getMembership())
                .isEqualTo(Membership.MEMBERSHIP_DECOMMISSIONING);
    }
}
