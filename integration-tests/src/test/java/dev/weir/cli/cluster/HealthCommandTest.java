// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.cli.Weir;
import dev.weir.testkit.Await;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Tests that `weir cluster health`, `weir explain cluster` and the metrics report the same health
/// for a running cluster.
class HealthCommandTest {

    private record Result(int exitCode, String out) {}

    private static Result run(int port, String... arguments) {
        var out = new StringWriter();
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--bootstrap", "127.0.0.1:" + port, "--via-bootstrap"));
        int exitCode =
                Weir.run(
                        new PrintWriter(out),
                        new PrintWriter(new StringWriter()),
                        all.toArray(String[]::new));
        return new Result(exitCode, out.toString());
    }

    private static <T> T await(Supplier<T> query, Predicate<T> condition) {
        return Await.await().pollInterval(Duration.ofMillis(100)).until(query::get, condition);
    }

    private static Result awaitHealth(int port, String... parts) {
        return await(
                () -> run(port, "cluster", "health", "--output", "json"),
                result -> Arrays.stream(parts).allMatch(result.out::contains));
    }

    private static void awaitMetrics(TestCluster cluster, List<Integer> ids, String... lines) {
        await(
                () ->
                        ids.stream()
                                .flatMap(id -> cluster.node(id).scrapeMetrics().lines())
                                .filter(line -> line.startsWith("weir_cluster"))
                                .toList(),
                metrics -> metrics.containsAll(List.of(lines)));
    }

    @Test
    @Tag("commands")
    void allViewsFollowProblemsStoppedNodesAndALostMajority(@TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory)) {
            cluster.createTopic("orders", 3);
            int port = cluster.node(1).port();
            assertThat(awaitHealth(port, "\"status\":\"healthy\"").exitCode).isZero();
            awaitMetrics(
                    cluster,
                    List.of(1, 2, 3),
                    "weir_cluster_health_status 0.0",
                    "weir_cluster_health_status NaN",
                    "weir_cluster_spare_voters 1.0");

            var problems = cluster.node(2).problems();
            problems.raise(
                    new NodeProblem(HealthCode.OTHER, Severity.DEGRADED, "a test", "Clear it."));
            assertThat(awaitHealth(port, "\"status\":\"degraded\"", "Node 2: a test").exitCode)
                    .isOne();
            assertThat(run(port, "cluster", "health", "--wait", "--timeout", "60").exitCode)
                    .isZero();
            await(() -> run(port, "explain", "cluster").out, out -> out.contains("Clear it."));
            awaitMetrics(
                    cluster,
                    List.of(1, 2, 3),
                    "weir_cluster_findings{code=\"OTHER\",node=\"2\",severity=\"degraded\"} 1.0");
            problems.clear(HealthCode.OTHER);
            awaitHealth(port, "\"status\":\"healthy\"");

            cluster.stop(3);
            awaitHealth(port, "\"ready\":false", "NODE_DOWN");
            assertThat(run(port, "cluster", "health", "--wait", "--timeout", "0").exitCode).isOne();
            await(
                    () -> run(port, "cluster", "quorum").out,
                    out -> out.contains("NOT IN CONTACT") && out.contains("may still fail: 0"));
            awaitMetrics(
                    cluster,
                    List.of(1, 2),
                    "weir_cluster_health_status 1.0",
                    "weir_cluster_spare_voters 0.0");

            cluster.stop(2);
            awaitHealth(port, "\"status\":\"unhealthy\"", "CONTROLLER");
            awaitMetrics(
                    cluster,
                    List.of(1),
                    "weir_cluster_offline_partitions NaN",
                    "weir_cluster_fenced_nodes NaN");
        }
    }

    @Test
    @Tag("commands")
    void nodeThatOthersCannotReachReportsItsOwnAddress(@TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory)) {
            cluster.startObserver(4, Map.of("internal.advertised.address", "127.0.0.1:1"));

            awaitHealth(
                    cluster.node(4).port(),
                    "\"ready\":false",
                    "Node 4 does not respond to nodes 1, 2 and 3 at 127.0.0.1:1");
        }
    }

    @Test
    void statusIsUnknownIfNoNodeListens() {
        var result = run(1, "cluster", "health", "--wait", "--timeout", "0", "--output", "json");

        assertThat(result.exitCode).isOne();
        assertThat(result.out)
                .startsWith("{\"status\":\"unknown\",\"healthy\":false,\"ready\":false");
    }

    /// During a rolling restart, the bootstrap node may be the node that has just been restarted.
    @Test
    void waitsForAListenerAsLongAsForReadiness() {
        var command = new HealthCommand();
        new CommandLine(command)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .parseArgs("--wait", "--timeout", "600");

        assertThat(command.reachableTimeoutMs()).isEqualTo(600_000);
    }
}
