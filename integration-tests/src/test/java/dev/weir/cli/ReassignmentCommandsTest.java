// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Tests the commands that reassign partitions, on a cluster of three voters and one other broker.
/// A reassignment to a stopped node stays unfinished, so the tests use such a reassignment to
/// observe progress.
@Tag("commands")
@Timeout(180)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ReassignmentCommandsTest {
    @TempDir private static Path directory;
    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
        run("cluster config --config replica.balance.on.join.enable=false").succeeded();
        cluster.startObserver(4);
        cluster.awaitMetadataSync();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap 127.0.0.1:" + cluster.node(1).port());
    }

    private static void assertRefused(String line, String... parts) {
        var result = run(line);
        assertThat(result.exitCode()).as("%s", result).isOne();
        assertThat(result.err().lines().filter(each -> each.startsWith("error:")))
                .singleElement()
                .asString()
                .contains(parts);
    }

    private static String describe(String topic) {
        return run("topic describe " + topic + " --output json").succeeded();
    }

    @Test
    @Order(1)
    void placesAndReassignsReplicasAsRequested() throws IOException {
        run("topic create placed --replica-assignment 2:1,1:3").succeeded();
        run("topic alter placed --partitions 3 --replica-assignment 3:2").succeeded();

        var plan = run("cluster reassign placed --partition 0 --to 4,1 --dry-run").succeeded();
        assertThat(plan)
                .containsPattern("placed +0 +2,1 +4,1")
                .contains("PEAK", "1 partition to reassign");
        assertThat(describe("placed"))
                .containsSubsequence(
                        "\"replicas\":[2,1]", "\"replicas\":[1,3]", "\"replicas\":[3,2]");

        var file =
                Files.writeString(
                        directory.resolve("plan.json"),
                        """
                        {"version":1,"partitions":[{"topic":"placed","partition":0,"replicas":[4,1]}]}\
                        """);
        assertThat(run("cluster reassign --file " + file + " --wait --output json").succeeded())
                .startsWith("{\"dryRun\":false,\"complete\":true,");
        assertThat(describe("placed")).contains("\"replicas\":[4,1]");

        assertThat(run("topic alter placed --replication-factor 3 --wait").succeeded())
                .endsWith("reassignment complete\n");
        assertThat(describe("placed"))
                .contains("\"replicationFactor\":3")
                .doesNotContain("\"replicationFactor\":2");
        run("topic delete placed").succeeded();
    }

    @Test
    @Order(2)
    void refusesInvalidRequestsInOneLine() {
        run("topic create valid --replica-assignment 1:2").succeeded();

        assertRefused(
                "cluster reassign missing --to 1", "there is no topic missing", "weir topic list");
        assertRefused("cluster reassign valid --partition 1 --to 1", "no partition 1");
        assertRefused("cluster reassign valid --to 1,9", "there is no node 9");
        assertRefused("cluster reassign valid --to 1,1", "listed twice");
        assertRefused("cluster reassign valid", "--to");
        assertRefused("cluster reassign --file " + directory.resolve("missing"), "NoSuchFile");
        assertRefused("cluster reassignments --cancel valid", "not being reassigned");
        assertRefused("cluster decommission 9", "there is no node 9 (UNKNOWN_BROKER): 'weir");
        assertThat(run("cluster decommission 1 --cancel").succeeded())
                .contains("nothing to cancel");
        assertRefused("topic alter valid --replication-factor 5", "INVALID_REPLICATION_FACTOR");
        assertRefused(
                "topic alter valid --replication-factor 3 --partitions 2", "cannot be combined");
        assertRefused("topic create other --replica-assignment 1:x", "such as 1:2,2:3");
        assertRefused(
                "topic create other --replica-assignment 1:2,3", "INVALID_REPLICA_ASSIGNMENT");
        run("topic delete valid").succeeded();
    }

    @Test
    @Order(3)
    void showsBlockedReassignmentAndFailsTheWaitIfItIsCancelled() {
        run("topic create blocked --replica-assignment 1:2").succeeded();
        cluster.stop(3);
        try {
            var waiting = inBackground(() -> run("cluster reassign blocked --to 1,3 --wait"));

            CliRunResult.await(
                    () -> run("cluster reassignments"),
                    out -> out.matches("(?s).*1,2 +1,3 +blocked .*node 3.*"));
            assertThat(run("topic describe blocked").succeeded())
                    .contains("replication factor 2", "being reassigned from 1,2 to 1,3");
            assertThat(run("topic list --output json").succeeded())
                    .contains("\"underReplicatedPartitions\":0", "\"reassigningPartitions\":1");
            assertRefused(
                    "cluster reassignments --wait --timeout 1",
                    "not complete after 1 s",
                    "blocked-0 waits for node 3");

            assertThat(run("cluster reassignments --cancel blocked --wait").succeeded())
                    .contains("1 partition");
            assertThat(waiting.join().exitCode()).isOne();
            assertThat(waiting.join().err()).contains("was cancelled or replaced");
            run("topic delete blocked").succeeded();
        } finally {
            cluster.start(3);
        }
    }

    /// A restarted node serves requests before its replicas are in sync.
    /// <https://github.com/strimzi/strimzi-kafka-operator/issues/3749>
    @Test
    @Order(4)
    void rollingRestartWaitsUntilTheRestartedNodeHasCaughtUp() {
        run("topic create behind --replica-assignment 1:2:3").succeeded();
        run("cluster config --config replica.catchup.bytes.per.second=1000").succeeded();
        cluster.stop(3);
        run("bench produce --topic behind --records 2000 --record-size 2000 --warm-up-records 0")
                .succeeded();
        cluster.start(3);

        CliRunResult.await(
                () -> run("cluster upgrade --output json"),
                out -> out.contains("behind-0 needs it until node 3 has caught up"));
        assertThat(run("cluster health --wait --timeout 1").exitCode()).isOne();

        run("cluster config --remove-config replica.catchup.bytes.per.second").succeeded();
        run("cluster health --wait").succeeded();
        assertThat(describe("behind")).contains("\"isr\":[1,2,3]");
        run("topic delete behind").succeeded();
    }

    @Test
    @Order(5)
    void balancesAndThenDecommissionsAcrossAnInterruptionAndTheLossOfTheBootstrapNode() {
        run("topic create spread --replica-assignment 1:2,1:2,1:3,1:3").succeeded();
        assertThat(run("cluster balance --wait").succeeded()).containsPattern("4 +- +0 -> [1-9]");
        assertThat(run("cluster decommission 4 --dry-run").succeeded())
                .containsPattern("4 +- +[1-9] -> 0");
        run("topic delete spread").succeeded();
        run("topic create stuck --replica-assignment 1:2:4").succeeded();

        cluster.stop(3);
        assertRefused("cluster decommission 4 --timeout 1", "node 3", "run the command again");
        assertThat(run("cluster describe").succeeded()).contains("serving, decommissioning");
        assertRefused("topic create wide --replication-factor 4", "node 4 is being decommissioned");

        assertThat(run("cluster reassignments --cancel stuck").succeeded()).contains("1 partition");

        var cancelled = resumeDecommissionOn(1);
        assertThat(run("cluster decommission 4 --cancel").succeeded())
                .contains("stays in the cluster");
        assertThat(cancelled.exitCode().join()).isOne();
        assertThat(cancelled.err().toString()).contains("was cancelled");
        assertThat(run("cluster describe").succeeded()).doesNotContain("decommissioning");

        var resumed = resumeDecommissionOn(2);
        cluster.stop(2);
        cluster.start(3);
        assertThat(resumed.exitCode().join()).as("%s", resumed.err()).isZero();
        cluster.start(2);
        assertThat(run("cluster decommission 4").succeeded())
                .contains("node 4 is decommissioned and can be switched off");
        assertRefused("cluster decommission 3", "need 3 nodes");
    }

    @Test
    @Order(6)
    void waitIncludesTheAutomaticBalanceOfAJoiningNode() {
        run("cluster config --remove-config replica.balance.on.join.enable").succeeded();
        cluster.startObserver(5);
        cluster.awaitMetadataSync();

        assertRefused("cluster reassignments --wait --timeout 1", "automatic balance for node 5");
    }

    /// Uses its own thread, because the nodes need the common pool.
    private static <T> CompletableFuture<T> inBackground(Supplier<T> command) {
        return CompletableFuture.supplyAsync(
                        command, task -> Thread.ofPlatform().daemon().start(task))
                .orTimeout(90, TimeUnit.SECONDS);
    }

    private record Running(CompletableFuture<Integer> exitCode, StringWriter err) {}

    /// Starts the command, and returns when it reports that it waits for node 3.
    private static Running resumeDecommissionOn(int nodeId) {
        var err = new StringWriter();
        var arguments =
                ("cluster decommission 4 --bootstrap 127.0.0.1:" + cluster.node(nodeId).port())
                        .split(" ");
        var exitCode =
                inBackground(
                        () ->
                                Weir.run(
                                        new PrintWriter(new StringWriter()),
                                        new PrintWriter(err, true),
                                        arguments));
        CliRunResult.await(
                () -> new CliRunResult(0, err.toString(), ""),
                text -> text.contains("; waiting for "));
        return new Running(exitCode, err);
    }
}
