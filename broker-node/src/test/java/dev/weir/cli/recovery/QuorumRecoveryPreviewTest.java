// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.QuorumRecovery;
import dev.weir.metadata.quorum.peer.core.RaftLogPosition;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests that `weir recover-quorum`, which recovers the metadata quorum after most voters are lost,
/// warns in its preview about partitions that are being reassigned.
class QuorumRecoveryPreviewTest {
    @Test
    void warnsAboutPartitionsThatAreBeingReassigned() {
        var id = new UUID(1, 1);
        var stable = PartitionState.builder(List.of(1), List.of(new UUID(2, 1))).build();
        var image =
                ClusterImage.EMPTY.with(
                        List.of(
                                new TopicCreated(id, "orders"),
                                new PartitionCreated(id, 0, stable),
                                new PartitionCreated(
                                        id,
                                        1,
                                        stable.toBuilder().targetReplicas(List.of(4)).build())));
        var plan =
                new QuorumRecovery.Plan.Recoverable(
                        image,
                        RaftLogPosition.NONE,
                        Optional.empty(),
                        false,
                        List.of(),
                        List.of(),
                        false);
        var text = new StringWriter();

        new QuorumRecoveryPreview(1, plan).print(new PrintWriter(text));

        assertThat(text.toString()).contains("1 being reassigned: orders-1", "stay offline");
    }
}
