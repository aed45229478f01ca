// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/// Tests that a node shuts down cleanly, even if its peers stop at the same time or its log output
/// is blocked.
@Tag("commands")
class ShutdownIT {

    @TempDir Path directory;

    /// The last lines before an exit are missing from the log (etcd-io/etcd 4271).
    @Test
    void sigtermToAllNodesUnderWritesLogsNoErrorAndNoStackTrace() {
        try (var cluster = ProcessCluster.start(directory, 3);
                var client = cluster.connect()) {
            cluster.createTopic(client, "t", 6);
            try (var load = VerifiableWorkload.start("t", 6, cluster.connection())) {
                load.awaitMore(200);
                var lengths = cluster.nodes().stream().map(n -> n.logText().length()).toList();

                cluster.terminateAll();

                for (var node : cluster.nodes()) {
                    assertThat(node.awaitExit()).isZero();
                    assertThat(node.logText().substring(lengths.get(node.id() - 1)))
                            .contains("- stopped")
                            .doesNotContain(" ERROR ", "\n\t");
                }
            }
        }
    }

    @Test
    void nodeWithAStalledLogReaderServesStopsAndReportsAFailedStart() throws Exception {
        try (var cluster = ProcessCluster.start(directory, 1, new JvmLogEnvironment())) {
            var node = cluster.node(1);
            node.terminate();
            Files.writeString(node.config(), "logging.level=debug\n", StandardOpenOption.APPEND);
            Files.delete(node.log());
            ShellCommand.run("mkfifo", node.log().toString());
            // Holds the pipe open without reading it.
            try (var _ = new RandomAccessFile(node.log().toFile(), "rw")) {
                var fill = "dd if=/dev/zero of=\"$0\" bs=1 oflag=nonblock 2>/dev/null || :";
                ShellCommand.run("sh", "-c", fill, node.log().toString());

                cluster.restart(1);
                cluster.run("topic", "create", "t", "--partitions", "1").assertSucceeded();
                var second = CliRunner.builder("server", "--config", node.config().toString());
                var secondProcess = second.redirectError(node.log().toFile()).start();
                try {
                    awaitCluster("the second process exits").until(() -> !secondProcess.isAlive());
                    assertThat(secondProcess.exitValue()).isEqualTo(1);
                } finally {
                    secondProcess.destroyForcibly();
                }

                assertThat(node.terminate()).isZero();
            }
        }
    }

    /// Makes the JVM write log lines of its own to standard error.
    private static final class JvmLogEnvironment extends ProcessCluster.LoopbackEnvironment {
        @Override
        public List<String> commandPrefix(int node) {
            return List.of("env", "WEIR_JVM_OPTS=-XX:TieredStopAtLevel=1 -Xlog:safepoint:stderr");
        }
    }
}
