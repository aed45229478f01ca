// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.TestCluster;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Follows the README of `examples/schema-pipeline`: Debezium copies the changes of a PostgreSQL
/// table to a topic, and Flink SQL writes totals in Avro to a topic that validates them.
@Tag("schemas")
@Isolated("The start of Kafka Connect and Flink uses all processors")
class SchemaPipelineIT {

    private static final String CHANGES =
            """
            DELETE FROM orders WHERE id = 2;
            UPDATE orders SET amount = 20.00 WHERE id = 1;
            INSERT INTO orders VALUES (4, 'carol', 5.25);
            """;

    @TempDir private Path directory;

    @Test
    @Timeout(600)
    void changesInPostgresReachTheAvroTotals() throws Exception {
        try (var node = TestCluster.singleNode(directory.resolve("node"))) {
            var log = directory.resolve("run.log");
            var pipeline = start(node.address(), log);
            try (var psql = pipeline.outputWriter(UTF_8)) {
                await("the pipeline runs")
                        .atMost(Duration.ofMinutes(5))
                        .until(
                                () ->
                                        !pipeline.isAlive()
                                                || Files.readString(log).contains("is running"));
                assertThat(log).content().contains("The pipeline is running");

                psql.write(CHANGES);
                psql.flush();

                checkTotals(node.address());
            } finally {
                // The end of its input stops the script, unless it is still starting.
                if (!pipeline.waitFor(Duration.ofMinutes(1))) {
                    pipeline.descendants().forEach(ProcessHandle::destroyForcibly);
                    pipeline.destroy();
                }
            }
            assertThat(pipeline.waitFor()).as(Files.readString(log)).isZero();
        }
    }

    private static void checkTotals(String address) {
        var consume = "consume customer-totals --from-beginning --until-end --decode";
        await("the totals include all changes")
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(
                        () ->
                                assertThat(
                                                weir(address, consume)
                                                        .assertSucceeded()
                                                        .outText()
                                                        .lines())
                                        .contains(
                                                "{\"customer\":\"alice\",\"orders\":2,\"total\":50.00}",
                                                "{\"customer\":\"carol\",\"orders\":1,\"total\":5.25}"));
        assertThat(weir(address, "schema list").assertSucceeded().outText())
                .contains("customer-totals-key", "customer-totals-value");

        var invalid =
                CliRunner.runWithInput(
                        "oops\n".getBytes(UTF_8),
                        "produce",
                        "customer-totals",
                        "--bootstrap",
                        address);
        assertThat(invalid.exitCode()).isNotZero();
        assertThat(invalid.err()).contains("line 1: the value names no schema");

        var query = PipelineExample.file("flink/query.sql");
        assertThat(PipelineExample.runSql(query, address, "http://" + address))
                .containsExactly("alice | 2 | 50.00", "carol | 1 | 5.25");
    }

    private static Process start(String address, Path log) {
        var builder = PipelineExample.script("run.sh", address);
        if (ShellCommand.run("id", "-u").strip().equals("0")) {
            // For root, the script runs PostgreSQL as "nobody", who may be unable to read the
            // programs in this clone. In a user namespace, it runs as an ordinary user who can.
            builder.command()
                    .addAll(
                            0,
                            List.of(
                                    TestTools.find("unshare"),
                                    "--map-user=65534",
                                    "--map-group=65534"));
        }
        var programs = Path.of(TestTools.find("initdb")).getParent();
        builder.environment().put("PATH", programs + File.pathSeparator + System.getenv("PATH"));
        builder.environment().put("PGPORT", Integer.toString(FreePorts.next()));
        return CliRunner.start(builder.redirectErrorStream(true).redirectOutput(log.toFile()));
    }

    private static CliRunner.Result weir(String address, String line) {
        return CliRunner.run((line + " --bootstrap " + address).split(" ", -1));
    }
}
