// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

/// Tests that `weir cluster limits`, the metrics, the health report and the documentation agree on
/// the limits of a cluster.
class ClusterLimitsTest {

    @SharedCluster private static TestCluster cluster;

    @Test
    void everyNodeReportsItsLimitsAndTheGuideDescribesThem() throws IOException {
        var guide = Files.readString(Path.of("../docs/guides/limits.md"));
        var json =
                CliRunResult.await(
                        () -> run("cluster limits --output json", cluster.bootstrap()),
                        out -> out.contains("limits") && !out.contains("null"));

        var names =
                Pattern.compile("\"name\":\"(?:forwarded-)?([^\"]+)")
                        .matcher(json)
                        .results()
                        .map(match -> match.group(1))
                        .toList();

        assertThat(names).filteredOn("replicas"::equals).hasSize(3);
        assertThat(names).filteredOn(name -> !guide.contains("`" + name + "`")).isEmpty();
        assertThat(json).as("each node has registered its limit").doesNotContain("finalize");
        assertThat(run("cluster limits --node 9", cluster.bootstrap()).err()).contains("no node 9");
    }

    @Test
    @Tag("long")
    void healthWarnsUntilTheLimitIsRaised(@TempDir Path directory) {
        try (var node = TestCluster.singleNode(directory, Map.of("max.connections", "50"))) {
            var address = node.address();
            var configure = "group config %s --config consumer.session.timeout.ms=10000";
            run("cluster config --config group.configs.max=1", address).succeeded();
            run(configure.formatted("first"), address).succeeded();

            assertThat(run(configure.formatted("second"), address).err())
                    .contains("increase group.configs.max");
            CliRunResult.await(
                    () -> run("cluster health", address),
                    out -> out.contains("LIMIT_NEARLY_REACHED"));
            run("cluster health --wait --timeout 30", address).succeeded();
            assertThat(run("cluster limits", address).succeeded())
                    .containsPattern("group-configs +1 +1 +1 +100%")
                    .containsPattern("client-connections +1 +[1-9] +50 .*max.connections");
            assertThat(node.node().scrapeMetrics())
                    .contains(
                            "weir_limit_used{limit=\"group-configs\",unit=\"count\"} 1.0",
                            "weir_limit_capacity{limit=\"client-connections\",unit=\"count\"}"
                                    + " 50.0");

            run("cluster config --config group.configs.max=2", address).succeeded();

            CliRunResult.await(
                    () -> run("cluster health", address), out -> out.startsWith("healthy"));
        }
    }

    private static CliRunResult run(String line, String bootstrap) {
        return CliRunResult.of(line + " --bootstrap " + bootstrap);
    }
}
