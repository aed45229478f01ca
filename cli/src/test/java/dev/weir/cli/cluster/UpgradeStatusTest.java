// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.cluster.UpgradeStatus.Binary;
import dev.weir.cli.cluster.UpgradeStatus.Node;
import dev.weir.cli.cluster.UpgradeStatus.State;
import dev.weir.common.feature.FeatureLevels;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

/// Tests the next step that `weir cluster upgrade` recommends in each phase of a rolling upgrade.
class UpgradeStatusTest {
    private static final Binary NEW = new Binary("0.2.0", "bbb", 3);

    private static Node serving(int id, String commit, int maxLevel, boolean isSafe, String text) {
        return new Node(
                id,
                "0.2.0",
                commit,
                Math.min(1, maxLevel),
                maxLevel,
                State.SERVING,
                isSafe,
                isSafe ? "" : text,
                isSafe ? Optional.of(text) : Optional.empty());
    }

    private static Node upgraded(int id) {
        return serving(id, "bbb", 3, true, "");
    }

    private static String next(int level, Node... nodes) {
        return UpgradeCommand.describe(new UpgradeStatus(level, List.of(nodes), NEW).nextStep());
    }

    /// A restart leaves exactly the minimum number of in-sync replicas:
    /// <https://github.com/strimzi/strimzi-kafka-operator/issues/13031>
    @Test
    void allowsRestartThatLeavesTheMinimumAndNamesWhatAnotherFailureWouldStop() {
        var old = serving(2, "aaa", 2, true, "writes to up to 412 partitions");

        assertThat(next(1, upgraded(1), old))
                .isEqualTo(
                        "restart node 2 with the new version; meanwhile, one more failure would"
                                + " stop writes to up to 412 partitions");
        assertThat(old.hasSpare()).isFalse();
    }

    @Test
    void waitsWhileThePreviousNodeCatchesUp() {
        var old = serving(2, "aaa", 2, false, "orders-0 needs it until node 1 has caught up");

        assertThat(next(1, upgraded(1), old))
                .isEqualTo(
                        "wait, because node 2 cannot be restarted yet: orders-0 needs it until node"
                                + " 1 has caught up");
    }

    @Test
    void outdatedNodeThatIsDownComesFirst() {
        var down =
                new Node(3, "", "", 1, 2, State.DOWN, true, "", Optional.of("the metadata quorum"));

        assertThat(next(1, upgraded(1), serving(2, "aaa", 2, true, ""), down))
                .startsWith("start node 3, which is down");
    }

    @Test
    void followsAnUpgradeThatAddsNoLevel() {
        assertThat(next(3, upgraded(1), serving(2, "aaa", 3, true, "")))
                .startsWith("restart node 2");
        assertThat(next(3, serving(1, "ccc", 3, true, ""), serving(2, "aaa", 3, true, "")))
                .startsWith("the nodes run different versions");
    }

    @Test
    void recommendsFinalizingOnlyWhenAllNodesSupportAHigherLevel() {
        assertThat(next(1, upgraded(1), upgraded(2)))
                .contains("--finalize", "older versions do not start after this");
        assertThat(next(3, upgraded(1), upgraded(2))).isEqualTo("nothing, the upgrade is complete");
    }

    @Test
    void everySupportedLevelHasADescription() {
        assertThat(
                        new UpgradeStatus(FeatureLevels.MIN_WEIR_VERSION_LEVEL, List.of(), NEW)
                                .enabledUpTo(FeatureLevels.MAX_WEIR_VERSION_LEVEL))
                .noneMatch(line -> line.contains("changelog"));
    }
}
