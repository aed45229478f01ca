// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Kills the process of `weir apply` in the middle of a plan, and repeats the command.
@Tag("commands")
@Timeout(180)
class KilledApplyIT {
    private static final int TOPICS = 1_000;

    @Test
    void killedApplyCompletesWhenRepeated(@TempDir Path directory) throws Exception {
        var names = IntStream.range(0, TOPICS).mapToObj(i -> "topic-" + i).toList();
        try (var node = TestCluster.singleNode(directory.resolve("node"));
                var client = WeirClient.connect(node.address())) {
            var files =
                    new FilesOperator(directory.resolve("files"), "--bootstrap " + node.address());
            // The group settings follow the topics, and take long enough to be interrupted.
            files.declare(
                    "acls: [{user: alice, allow: [read, write], topics: %s}]\ntopics:\n%sgroups:\n%s"
                            .formatted(
                                    names,
                                    lines(names, "{partitions: 1, config: {retention.ms: 30d}}"),
                                    lines(names, "{share.ordering: key}")));
            var process =
                    new ProcessBuilder(
                                    "../broker-node/target/weir",
                                    "apply",
                                    files.directory().toString(),
                                    "--bootstrap",
                                    node.address())
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .redirectError(ProcessBuilder.Redirect.INHERIT)
                            .start();
            try {
                Await.await("the first topic")
                        .pollInterval(Duration.ofMillis(5))
                        .until(() -> client.admin().listTopics().getTopicsCount() > 0);
            } finally {
                process.destroyForcibly();
            }
            assertThat(process.waitFor()).as("the exit code after SIGKILL").isEqualTo(137);

            files.apply();

            assertThat(client.admin().listTopics().getTopicsCount()).isEqualTo(TOPICS);
            assertThat(client.admin().security().listAcls()).hasSize(2 * TOPICS);
        }
    }

    private static String lines(List<String> names, String value) {
        return names.stream()
                .map(name -> "  " + name + ": " + value + "\n")
                .collect(Collectors.joining());
    }
}
