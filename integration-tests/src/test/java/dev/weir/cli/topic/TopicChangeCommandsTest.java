// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;
import dev.weir.cli.Weir;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/// Tests that `weir topic` explains an irreversible change before it happens, and reports an
/// existing topic that differs from the requested one.
@Timeout(120)
class TopicChangeCommandsTest {

    private static final String KEYS_MOVE = "changes which partition a key maps to";
    private static final String PROMPT = "Type 'yes' to continue";

    @SharedCluster private static TestNode node;

    @TempDir private Path directory;

    private static CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap " + node.address());
    }

    private static void produce(String topic, int count) {
        try (var client = WeirClient.connect(node.address());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < count; i++) {
                producer.send(ProducerRecord.of(topic, new byte[] {(byte) i}, new byte[1]));
            }
        }
    }

    private static void create(String topic, String policy, int records) {
        run("topic create %s --partitions 1 --config cleanup.policy=%s".formatted(topic, policy))
                .succeeded();
        produce(topic, records);
    }

    private static String contents(String topic) {
        return run("topic delete " + topic + " --dry-run").succeeded();
    }

    @Test
    void dryRunSaysThatKeysWillMove() {
        create("change-plain", "delete", 3);

        var text = run("topic alter change-plain --partitions 6 --dry-run");
        var json = run("topic alter change-plain --partitions 6 --dry-run --output json");

        assertThat(text.err()).contains("from 1 to 6 partitions", KEYS_MOVE);
        assertThat(json.succeeded()).contains(KEYS_MOVE);
        assertThat(contents("change-plain")).contains("up to 3 record(s) in 1 partition(s)");
        assertThat(run("topic alter change-plain --partitions 6").succeeded())
                .contains("6 partition(s)");
    }

    @Test
    void compactedTopicWithRecordsNeedsAnOption() {
        create("change-compacted", "compact", 1);
        var alter = "topic alter change-compacted --partitions 4";

        for (var option : new String[] {"", " --yes", " --dry-run"}) {
            var refused = run(alter + option);

            assertThat(refused.exitCode()).isOne();
            assertThat(refused.err()).contains(KEYS_MOVE, "tombstone", "--allow-key-remapping");
        }
        assertThat(contents("change-compacted")).contains("in 1 partition(s)");
        run("topic alter change-compacted --partitions 1").succeeded();
        assertThat(run(alter + " --allow-key-remapping").succeeded()).contains("4 partition(s)");
    }

    @Test
    void optionIsNeededIfTheSameChangeEnablesCompaction() {
        create("change-both", "delete", 1);

        var refused =
                run("topic alter change-both --partitions 2 --config cleanup.policy=compact --yes");

        assertThat(refused.exitCode()).isOne();
        assertThat(refused.err()).contains("--allow-key-remapping");
    }

    @Test
    void emptyCompactedTopicAndKafkasRequestNeedNoOption() throws Exception {
        create("change-empty", "compact", 0);
        run("topic alter change-empty --partitions 2").succeeded();
        produce("change-empty", 5);

        try (var admin = Admin.create(Map.of("bootstrap.servers", node.address()))) {
            admin.createPartitions(Map.of("change-empty", NewPartitions.increaseTo(3))).all().get();
        }

        assertThat(contents("change-empty")).contains("in 3 partition(s)");
    }

    @Test
    void ifNotExistsWarnsAboutATopicThatDiffers() {
        var create = "topic create change-drift --if-not-exists ";
        run(create
                        + "--partitions 3 --config retention.ms=7d --config"
                        + " cleanup.policy=compact,delete")
                .succeeded();

        var same =
                run(create + "--config retention.ms=168h --config cleanup.policy=delete,compact");
        var other =
                run(
                        create
                                + "--partitions 12 --replication-factor 3 --config retention.ms=30d"
                                + " --output json");

        assertThat(same.succeeded()).contains("already exists");
        assertThat(same.err()).isEmpty();
        assertThat(other.succeeded()).contains("\"differences\":[\"it has 3 partition(s)");
        assertThat(other.err())
                .contains("3 partition(s), not 12", "factor is 1, not 3", "7d, not 30d");
    }

    @Test
    @Tag("tools")
    void deleteAsksOnATerminal() throws Exception {
        create("change-deleted", "delete", 3);

        try (var terminal = new Terminal("topic delete change-deleted")) {
            assertThat(terminal.awaitPrompt()).contains("up to 3 record(s) in 1 partition(s)");
            assertThat(terminal.respond("no")).isOne();
        }
        assertThat(contents("change-deleted")).contains("up to 3 record(s)");
        try (var terminal = new Terminal("topic delete change-deleted --yes")) {
            assertThat(terminal.process.waitFor()).isZero();
        }
        assertThat(run("topic describe change-deleted").err()).contains("there is no topic");
    }

    @Test
    @Tag("tools")
    void deleteRecordsAsksOnATerminalAndDeletesOnlyWhatItShowed() throws Exception {
        create("change-trimmed", "delete", 3);

        try (var terminal = new Terminal("topic delete-records change-trimmed --before -1")) {
            assertThat(terminal.awaitPrompt()).containsPattern("TO DELETE\\s+0\\s+3\\s+3");
            produce("change-trimmed", 2);
            assertThat(terminal.respond("yes")).isZero();
        }

        assertThat(contents("change-trimmed")).contains("up to 2 record(s)");
    }

    @Test
    @Tag("tools")
    void addingPartitionsAsksOnATerminal() throws Exception {
        create("change-grown", "delete", 0);

        try (var terminal = new Terminal("topic alter change-grown --partitions 2")) {
            assertThat(terminal.awaitPrompt()).contains("from 1 to 2 partitions", KEYS_MOVE);
            assertThat(contents("change-grown")).contains("in 1 partition(s)");
            assertThat(terminal.respond("yes")).isZero();
        }

        assertThat(contents("change-grown")).contains("in 2 partition(s)");
    }

    /// A command that runs in a pseudo-terminal, which util-linux's `script` provides.
    private final class Terminal implements AutoCloseable {
        private final Path output;
        private final Process process;

        Terminal(String line) throws IOException {
            output = Files.createTempFile(directory, "terminal", ".txt");
            var command =
                    "exec \"$JAVA\" -XX:TieredStopAtLevel=1 %s %s --bootstrap %s"
                            .formatted(Weir.class.getName(), line, node.address());
            var builder =
                    new ProcessBuilder("script", "-qefc", command, "/dev/null")
                            .redirectErrorStream(true)
                            .redirectOutput(output.toFile());
            builder.environment()
                    .putAll(
                            Map.of(
                                    "SHELL",
                                    "/bin/sh",
                                    "JAVA",
                                    System.getProperty("java.home") + "/bin/java",
                                    "CLASSPATH",
                                    System.getProperty("java.class.path")));
            process = builder.start();
        }

        /// Returns the output up to the prompt.
        String awaitPrompt() throws IOException {
            await("the prompt")
                    .until(() -> !process.isAlive() || Files.readString(output).contains(PROMPT));
            var text = Files.readString(output);
            assertThat(text).contains(PROMPT);
            return text;
        }

        /// Types a line, and returns the command's exit code.
        int respond(String response) throws IOException, InterruptedException {
            process.getOutputStream().write((response + "\n").getBytes(UTF_8));
            process.getOutputStream().flush();
            return process.waitFor();
        }

        @Override
        public void close() {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
