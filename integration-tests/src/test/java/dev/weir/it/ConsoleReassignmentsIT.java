// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.client.ProducerRecord;
import dev.weir.common.feature.FeatureLevels;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.file.Path;
import java.util.Collections;
import java.util.List;

/// Tests the console's reassignments page and dialogs in a real browser. Also tests the cluster's
/// health report during a reassignment. The cluster has the nodes 1 to 3. Each test continues with
/// the state that the previous one left.
@Tag("console-cluster")
@ResourceLock("browser")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleReassignmentsIT {

    private static final int PARTITIONS = 12;

    private static ConsoleFixture console;
    private static ConsolePage page;

    @BeforeAll
    static void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 1);
        page = console.page();
        console.cluster().addBroker(2);
        console.cluster().addBroker(3);
        console.cluster().awaitServing(console.client());
        // Three nodes with fewer than three voters are degraded.
        setVoters("1,2,3");
        console.createTopic("orders", PARTITIONS);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            var record =
                    ProducerRecord.ofUtf8("orders", "x".repeat(10_000)).withPartition(partition);
            console.produce(Collections.nCopies(300, record));
        }
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    private static void setVoters(String nodeIds) {
        console.cluster().run("cluster", "voters", nodeIds).assertSucceeded();
    }

    private static List<List<Integer>> replicas() {
        return ProcessCluster.partitions(console.client(), "orders").stream()
                .map(PartitionDescription::getReplicasList)
                .toList();
    }

    private static void setThrottle(String megabytesPerSecond, String expected) {
        console.load("reassignments");
        page.click("Change throttle");
        page.enter("dialog input", megabytesPerSecond);
        page.click(megabytesPerSecond.isEmpty() ? "Reset to default" : "Apply");
        page.awaitText(expected);
    }

    private static void assertAccessibleInAllLayouts(String name) {
        for (var mode : List.of("dark", "phone", "light")) {
            page.browser().resize(mode.equals("phone") ? 390 : 1280, 800);
            page.browser()
                    .run(
                            "document.documentElement.dataset.theme = arguments[0]",
                            mode.equals("dark") ? "dark" : "light");
            page.assertAccessible(name + "-" + mode);
        }
    }

    private static String metrics() {
        page.browser().open("http://127.0.0.1:" + console.metricsPort() + "/metrics");
        return page.text("body");
    }

    /// Runs the command that the open dialog shows, with `--dry-run`.
    private static void assertCommandIsValid() {
        var command = page.text("dialog .cmd").substring("weir ".length()) + " --dry-run";
        var result = console.cluster().run(command.split(" ", -1));
        assertThat(result.exitCode()).as("%s: %s", command, result.err()).isZero();
    }

    @Test
    @Order(1)
    void previewsReplicationFactorAndShowsThrottledReassignmentAsHealthy() {
        setThrottle("0.05", "50 kB/s per node");
        page.show("overview");
        page.awaitText("weir topic alter orders --replication-factor 3");
        page.show("topic?name=orders");
        page.click("Replication factor");
        page.enter("dialog input", "4");
        awaitCluster("too many replicas are refused")
                .until(() -> page.text("#problem").contains("4"));
        assertThat(page.isTrue("document.querySelector('dialog .primary').disabled")).isTrue();

        page.enter("dialog input", "3");
        page.awaitText("Reassigns 12 partitions and copies 72 MB");
        page.browser().run("document.querySelector('dialog details').open = true");
        assertAccessibleInAllLayouts("reassignments-plan");
        assertCommandIsValid();
        assertThat(replicas()).allMatch(each -> each.size() == 1);
        page.click("Change to 3");

        page.awaitText("12 partitions are being reassigned");
        page.awaitText("queued, waiting for");
        assertAccessibleInAllLayouts("reassignments-running");
        page.show("topic?name=orders");
        page.awaitText("12 partitions, 1 replica each");
        assertThat(page.isTrue("document.querySelector('td [data-replica=adding]')")).isTrue();
        assertThat(page.isTrue("document.querySelector('td [data-replica=out-of-sync]')"))
                .isFalse();
        assertAccessibleInAllLayouts("reassignments-topic");
        page.show("overview");
        page.awaitText("The cluster is healthy.");
        page.awaitText("12 partitions are being reassigned");
        assertAccessibleInAllLayouts("reassignments-overview");
        assertThat(console.cluster().run("explain", "partition", "orders", "0").outText())
                .contains(
                        "HEALTHY",
                        "REASSIGNING: the partition is being reassigned",
                        "of 6.0 MB copied");
        assertThat(metrics())
                .contains(
                        "weir_cluster_reassigning_partitions 12.0",
                        "weir_cluster_reassignment_blocked_partitions 0.0",
                        "weir_cluster_under_replicated_partitions 0.0",
                        "weir_cluster_health_status 0.0",
                        "weir_metadata_feature_level "
                                + (double) FeatureLevels.MAX_WEIR_VERSION_LEVEL);
    }

    @Test
    @Order(2)
    void showsDeadTargetAsBlockedAndCancelsOneAndThenAll() {
        console.load("reassignments");
        console.cluster().node(3).kill();
        page.awaitText("The target node 3 is down.");
        page.awaitText("blocked, waiting for");
        assertAccessibleInAllLayouts("reassignments-blocked");

        assertThat(metrics()).containsPattern("weir_cluster_reassignment_blocked_partitions [1-9]");
        console.load("reassignments");
        page.awaitText("blocked, waiting for");
        console.cluster().node(3).start();
        console.cluster().node(3).awaitReady();
        awaitCluster("nothing is blocked").until(() -> !page.text("main").contains("blocked"));

        page.click("Cancel…");
        page.awaitText("Cancel the reassignment of orders-");
        assertCommandIsValid();
        page.click("Cancel reassignment");
        page.awaitText("11 partitions are being reassigned");
        page.click("Cancel all…");
        page.awaitText("Cancel all reassignments?");
        assertCommandIsValid();
        page.click("Cancel all");

        page.awaitText("No partition is being reassigned");
        assertThat(replicas()).allMatch(each -> each.size() == 1);
        page.show("history");
        page.awaitText("cancelled the reassignment of 11 partitions of orders");
    }

    @Test
    @Order(3)
    void reassignsOnePartitionAndElectsItsPreferredLeader() {
        setThrottle("", "100 MB/s per node");
        int original = replicas().get(1).getFirst();
        int other = original % 3 + 1;
        page.show("topic?name=orders");
        page.click("Reassign…");
        page.enter("dialog select", "1");
        page.awaitText("Reassign partition 1");
        page.enter("dialog input", other + ", " + original);
        page.awaitText("Reassigns 1 partition");
        assertCommandIsValid();
        page.click("Reassign partition 1");
        awaitCluster("the partition is reassigned")
                .until(() -> replicas().get(1).equals(List.of(other, original)));

        page.awaitText("No partition is being reassigned");
        page.click("Elect preferred leaders");
        page.click("Elect leaders");
        awaitCluster("the result is shown")
                .until(() -> !page.text("dialog [role=status]").isEmpty());
        assertThat(console.cluster().leader(console.client(), "orders", 1)).isEqualTo(other);
    }

    @Test
    @Order(4)
    void cancelsDecommissionAndBalancesTheEmptiedNode() {
        // The remaining tests decommission an observer, which needs no successor as a voter.
        setVoters("1");
        console.load("nodes");
        startDecommissionOfNode3();
        page.awaitText("It has no replicas left");
        page.click("Cancel decommission…");
        page.awaitText("Cancel the decommission of node 3?");
        page.click("Cancel decommission");
        awaitCluster("node 3 is active").until(() -> !page.text("main").contains("decommission"));

        page.click("Balance");
        page.awaitText("Reassigns ");
        assertCommandIsValid();
        page.click("Start balancing");
        awaitCluster("node 3 has replicas")
                .until(() -> replicas().stream().anyMatch(each -> each.contains(3)));
        page.awaitText("No partition is being reassigned");
    }

    @Test
    @Order(5)
    void decommissionsNodeWhoseShutdownIsThenNoOutage() {
        console.load("reassignments");
        startDecommissionOfNode3();
        page.awaitText("It has no replicas left");
        assertAccessibleInAllLayouts("reassignments-decommissioning");
        page.click("Finish");
        page.click("Continue to decommission node 3");
        page.awaitText("Node 3 can be switched off");
        page.show("nodes");
        page.awaitText("2 nodes serving");
        page.awaitText("decommissioned");
        assertAccessibleInAllLayouts("reassignments-nodes");

        console.cluster().node(3).kill();
        assertThat(console.client().admin().explainCluster().getFindingsList()).isEmpty();
        page.show("history");
        page.awaitText("The cluster removed the decommissioned node 3");
    }

    private static void startDecommissionOfNode3() {
        page.click("Decommission a node");
        awaitCluster("the nodes are listed")
                .until(() -> page.text("dialog select").contains("3 at"));
        page.enter("dialog select", "3");
        page.awaitText("Reassigns ");
        assertCommandIsValid();
        page.click("Decommission node 3");
    }
}
