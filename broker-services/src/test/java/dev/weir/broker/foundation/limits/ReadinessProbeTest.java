// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestRegistrations;
import dev.weir.broker.foundation.limits.NodeProbes.Probe;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests when [Probe#READINESS] reports a node as ready. The node under test has id 1.
class ReadinessProbeTest {

    private final NodeReadiness state = new NodeReadiness();
    private ClusterImage image = ClusterImage.EMPTY;
    private boolean isStalled;
    private boolean isFaulty;
    private final NodeProbes probes =
            new NodeProbes(1, state, () -> isStalled, () -> image, Optional::empty, _ -> !isFaulty);

    @BeforeEach
    void register() {
        apply(TestRegistrations.of(1));
        state.advance(NodeReadiness.Stage.READY);
    }

    private void apply(MetadataRecord... records) {
        var next = image.with(List.of(records));
        image =
                new ClusterImage(
                        image.offset() + 1,
                        next.activation(),
                        next.features(),
                        next.topics(),
                        next.brokers(),
                        next.configs(),
                        next.security(),
                        next.nextProducerId());
    }

    private void createPartition(List<Integer> replicas, List<Integer> isr) {
        var id = UUID.randomUUID();
        var directories = replicas.stream().map(node -> new UUID(1, node)).toList();
        var partition =
                PartitionState.builder(replicas, directories)
                        .isr(isr)
                        .leader(OptionalInt.of(isr.getFirst()))
                        .build();
        apply(new TopicCreated(id, id.toString()), new PartitionCreated(id, 0, partition));
    }

    @Test
    void failsOnlyWhileThisNodeIsFencedOrOutOfSync() {
        assertThat(probes.failure(Probe.READINESS)).contains("the node is fenced");

        apply(new BrokerUnfenced(1, 1));
        createPartition(List.of(1, 2, 3), List.of(1, 2));
        createPartition(List.of(2, 3), List.of(2));
        assertThat(probes.failure(Probe.READINESS)).isEmpty();

        createPartition(List.of(1, 2, 3), List.of(2, 3));
        assertThat(probes.failure(Probe.READINESS))
                .contains("1 replica(s) of this node are not in sync");
        assertThat(probes.failure(Probe.LIVENESS)).isEmpty();
        assertThat(probes.isServing()).isTrue();
    }

    @Test
    void waitsForTheElectionOfASoleReplicaUnlessItIsFaulty() {
        var id = UUID.randomUUID();
        var partition =
                PartitionState.builder(List.of(1), List.of(new UUID(1, 1)))
                        .isr(List.of(1))
                        .leader(OptionalInt.empty())
                        .build();
        apply(
                new BrokerUnfenced(1, 1),
                new TopicCreated(id, "t"),
                new PartitionCreated(id, 0, partition));
        assertThat(probes.failure(Probe.READINESS))
                .contains("partitions of this node are waiting for their leader election");

        isFaulty = true;
        assertThat(probes.failure(Probe.READINESS)).isEmpty();
    }

    @Test
    void stalledNodeIsNeitherLiveNorReady() {
        apply(new BrokerUnfenced(1, 1));
        isStalled = true;

        assertThat(probes.failure(Probe.LIVENESS)).isPresent();
        assertThat(probes.failure(Probe.READINESS)).isPresent();
    }
}
