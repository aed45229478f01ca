// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.TOPIC;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.TopicDeleted;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests when [ReportedLogEnds] keeps and discards the log ends of recovering replicas.
class ReportedLogEndsTest {

    private final ReportedLogEnds ends = new ReportedLogEnds();

    /// An image whose partition waits for the log ends of nodes 1 and 2.
    private final ClusterImage waiting =
            withPartition(
                    ControllerFixtures.live(2),
                    partition(2, List.of(), List.of(), List.of(1, 2), OptionalInt.empty()));

    ReportedLogEndsTest() {
        ends.put(P0, 2, incarnation(2), new LogEnd(3, 10));
    }

    private boolean isRetainedAfter(MetadataRecord record) {
        var active = applied(waiting, MetadataBatch.activation(1, 1), 1).image();
        var next = applied(active, new MetadataBatch(1, 1, List.of(record)), 2);
        ends.onApplied(next.image(), next.delta());
        return ends.logEndOf(P0, 2, incarnation(2)).isPresent();
    }

    private static ApplyResult.Applied applied(ClusterImage image, MetadataBatch batch, long at) {
        return (ApplyResult.Applied) image.apply(batch, 1, at);
    }

    @Test
    void retainsLogEndsWhileReplicaIsRecovering() {
        var state = ControllerFixtures.p0(waiting);
        var next =
                PartitionTransitions.asSingleChange(
                        state, PartitionTransitions.withoutReplica(state, 1));

        assertThat(isRetainedAfter(PartitionChanged.to(TOPIC, 0, next))).isTrue();
    }

    @Test
    void removesLogEndsWhenRecoveryEnds() {
        var state = ControllerFixtures.p0(waiting);
        var next =
                PartitionTransitions.asSingleChange(
                        state, PartitionTransitions.electUnclean(state, 2));

        assertThat(isRetainedAfter(PartitionChanged.to(TOPIC, 0, next))).isFalse();
    }

    @Test
    void removesLogEndsOfDeletedTopic() {
        assertThat(isRetainedAfter(new TopicDeleted(TOPIC))).isFalse();
    }
}
