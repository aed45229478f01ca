// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.NodeDescription;
import dev.weir.cli.backup.RestorePlan.Action;
import dev.weir.cli.backup.core.TopicBackup;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

class RestoreSpaceCheckTest {
    private static final NodeDescription UNRESPONSIVE = NodeDescription.getDefaultInstance();

    private static NodeDescription node(long freeGib) {
        var node = NodeDescription.newBuilder();
        node.addDirectoriesBuilder().setTotalBytes(1L << 40).setFreeBytes(freeGib << 30);
        return node.build();
    }

    /// Checks a topic of 10 GiB with two replicas.
    private static void check(Action action, NodeDescription... nodes) {
        var topic =
                new TopicBackup(
                        "orders", "id", 1, 0, false, 2, Map.of(), Map.of(), List.of(), Map.of());
        var verified = new VerifiedTopic(topic, 1, 10L << 30, 10L << 30, 1, 0);
        RestoreSpaceCheck.requireSpace(
                List.of(new RestorePlan.Topic(verified, action, 2, Map.of())), List.of(nodes));
    }

    @Test
    void refusesReplicasThatFitUnderNoPlacement() {
        assertThatThrownBy(() -> check(Action.CREATE, node(6), node(6), node(6)))
                .hasMessageContaining("free disk space");
        assertThatThrownBy(() -> check(Action.FILL, node(100), node(9)))
                .hasMessageContaining("free disk space");
    }

    @Test
    void acceptsEnoughSpaceUnknownSpaceAndResumedRestore() {
        assertThatCode(() -> check(Action.CREATE, node(7), node(7), node(7)))
                .doesNotThrowAnyException();
        assertThatCode(() -> check(Action.CREATE, node(10), UNRESPONSIVE))
                .doesNotThrowAnyException();
        assertThatCode(() -> check(Action.RESUME, node(1), node(1))).doesNotThrowAnyException();
    }
}
