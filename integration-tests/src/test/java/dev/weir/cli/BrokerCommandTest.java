// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Tests `weir broker` against three nodes.
@Tag("long")
class BrokerCommandTest {

    @Test
    void describesTheFileOfAnotherNodeAndFailsWhileThatNodeIsDown(@TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory)) {
            var command =
                    "broker describe 3 --all --via-bootstrap --bootstrap 127.0.0.1:"
                            + cluster.node(1).port();

            assertThat(CliRunResult.await(() -> CliRunResult.of(command), out -> !out.isEmpty()))
                    .containsPattern("KEY +VALUE +SOURCE")
                    .containsPattern("node\\.id +3 ");
            var json = command + " --output json";
            var reported = await().until(() -> CliRunResult.of(json), run -> run.exitCode() == 0);
            assertThat(reported.succeeded()).contains("\"node.id\":\"3\"", "\"sources\":{");

            cluster.stop(3);

            var result = CliRunResult.of(command);
            assertThat(result.exitCode()).isEqualTo(1);
            assertThat(result.err()).contains("node 3 did not report its configuration");
        }
    }
}
