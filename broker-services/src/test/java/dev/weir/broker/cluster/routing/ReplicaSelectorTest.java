// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests how [ReplicaSelector] chooses a preferred read replica in the consumer's rack.
class ReplicaSelectorTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 1), 0);
    private static final int LEADER = 1;

    /// Returns an image in which the leader, node 1, is in rack a, nodes 2 and 3 are in rack b, and
    /// node 4 is in rack c and out of sync.
    private static ClusterImage image(MetadataRecord... later) {
        var records = new ArrayList<MetadataRecord>();
        var racks = List.of("a", "b", "b", "c");
        for (int node = 1; node <= racks.size(); node++) {
            var endpoint = new Endpoint("host-" + node, 9400);
            records.add(
                    new BrokerRegistered(
                            new BrokerRegistration(
                                    node,
                                    new UUID(5, node),
                                    node,
                                    endpoint,
                                    endpoint,
                                    Optional.of(racks.get(node - 1)),
                                    List.of(new UUID(9, node)),
                                    1,
                                    1)));
            records.add(new BrokerUnfenced(node, node));
        }
        records.add(new TopicCreated(PARTITION.topicId(), "t"));
        var replicas = List.of(1, 3, 2, 4);
        records.add(
                new PartitionCreated(
                        PARTITION.topicId(),
                        0,
                        PartitionState.builder(
                                        replicas,
                                        replicas.stream().map(node -> new UUID(9, node)).toList())
                                .isr(List.of(1, 2, 3))
                                .leader(OptionalInt.of(LEADER))
                                .build()));
        records.addAll(List.of(later));
        return ClusterImage.EMPTY.with(records);
    }

    private static Optional<Integer> select(ClusterImage image, int node, String rack) {
        return ReplicaSelector.find(image, PARTITION, node, rack).map(BrokerState::nodeId);
    }

    @Test
    void selectsFirstReplicaInRack() {
        assertThat(select(image(), LEADER, "b")).contains(3);
    }

    @Test
    void selectsNoneIfLeaderIsInRackOrNoReplicaIs() {
        assertThat(select(image(), LEADER, "a")).isEmpty();
        assertThat(select(image(), LEADER, "elsewhere")).isEmpty();
    }

    @Test
    void skipsOutOfSyncReplica() {
        assertThat(select(image(), LEADER, "c")).isEmpty();
    }

    @Test
    void skipsFencedAndShuttingDownBrokers() {
        assertThat(select(image(new BrokerFenced(3, 3)), LEADER, "b")).contains(2);
        assertThat(select(image(new BrokerShutdownStarted(3, 3)), LEADER, "b")).contains(2);
    }

    @Test
    void nonLeaderSelectsNone() {
        assertThat(select(image(), 4, "b")).isEmpty();
    }
}
