// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests `weir consume --group` against a real node: where it starts, what it commits, and how
/// members share a topic.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("operations")
class ConsumeGroupCommandIT {

    private DevNodeProcess node;

    @BeforeAll
    void startNode(@TempDir Path directory) {
        node = DevNodeProcess.start(directory);
    }

    @AfterAll
    void stopNode() {
        node.close();
    }

    @Test
    void consecutiveRunsInGroupReadEachRecordOnce() {
        createTopic("twice", 3);
        var lines = produce("twice", 0, 3_000);

        var some = consume("twice", "g", "--max-records", "1234");
        var rest = consume("twice", "g", "--until-end");
        var more = produce("twice", 3_000, 3_010);
        var last = consume("twice", "g", "--from-beginning", "--until-end");

        assertThat(some).hasSize(1_234);
        assertThat(Stream.concat(some.stream(), rest.stream()))
                .containsExactlyInAnyOrderElementsOf(lines);
        assertThat(last).containsExactlyInAnyOrderElementsOf(more);
        assertThat(lags("g")).containsOnly(0L);
    }

    @Test
    void filtersRecordsWithAndWithoutGroup() {
        createTopic("mixed", 1);
        var one = "{\"n\":1}";
        var lines = String.join("\n", "{\"n\":2}", one, "plain text", one, "{}");
        node.runWithInput(lines.getBytes(UTF_8), "produce", "mixed").assertSucceeded();
        var filter = "value.n == 1";

        var alone =
                node.run("consume", "mixed", "--from-beginning", "--until-end", "--filter", filter);
        assertThat(alone.assertSucceeded().outText().lines()).containsExactly(one, one);
        assertThat(alone.err()).contains("1 could not be decoded", "1 had a missing field");

        var refused =
                node.run("consume", "mixed", "--group", "ones", "--until-end", "--filter", filter);
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.err()).contains("weir group config ones --config 'filter=value.n == 1'");

        node.run("group", "config", "ones", "--config", "filter=" + filter).assertSucceeded();
        assertThat(consume("mixed", "ones", "--filter", filter, "--max-records", "1"))
                .containsExactly(one);
        var rest = node.run("consume", "mixed", "--group", "ones", "--until-end");
        assertThat(rest.assertSucceeded().outText().lines()).containsExactly("plain text", one);
        assertThat(rest.err()).contains("mixed-0 offset 2 could not be decoded");
        assertThat(lags("ones")).containsOnly(0L);
    }

    @Test
    void filtersAndDecodesRecordsWithSchemas(@TempDir Path directory) throws IOException {
        createTopic("avro", 1);
        var schema =
                Files.writeString(
                        directory.resolve("n.avsc"),
                        """
                        {"type":"record","name":"N","fields":[{"name":"n","type":"int"}]}\
                        """);
        node.run("schema", "register", "avro-value", schema.toString()).assertSucceeded();
        // The first schema has the id 1. The values are 1, 2, and a truncated one.
        var records = new byte[] {0, 0, 0, 0, 1, 2, '\n', 0, 0, 0, 0, 1, 4, '\n', 0, 0, 0, 0, 1};
        node.runWithInput(records, "produce", "avro").assertSucceeded();
        node.run("group", "config", "twos", "--config", "filter=value.n == 2").assertSucceeded();

        var result = node.run("consume", "avro", "--group", "twos", "--until-end", "--decode");

        assertThat(result.assertSucceeded().outText().lines())
                .containsExactly("{\"n\":2}", "\0\0\0\0\1");
        assertThat(result.err()).contains("the value of avro-0 offset 2 is written as stored");

        node.run("group", "config", "workers", "--config", "share.auto.offset.reset=earliest")
                .assertSucceeded();
        var received =
                node.run(
                        "queue",
                        "receive",
                        "workers",
                        "--topic",
                        "avro",
                        "--max-records",
                        "1",
                        "--decode");
        assertThat(received.assertSucceeded().outText().lines()).containsExactly("{\"n\":1}");
    }

    @Test
    void sigtermCommitsPrintedRecords() throws Exception {
        createTopic("followed", 2);
        var lines = produce("followed", 0, 500);
        var follower =
                CliRunner.start(
                        node.withBootstrap(
                                "consume", "followed", "--group", "f", "--from-beginning"));
        var err = CliRunner.read(follower.getErrorStream());
        var out = follower.inputReader(UTF_8);
        assertThat(linesOf(out, lines.size())).containsExactlyInAnyOrderElementsOf(lines);

        follower.toHandle().destroy();
        var rest = CompletableFuture.completedFuture(new byte[0]);

        assertThat(CliRunner.await(follower, rest, err).exitCode()).isEqualTo(128 + 15);
        assertThat(out.readLine()).isNull();
        assertThat(lags("f")).containsOnly(0L);
        var more = produce("followed", 500, 510);
        assertThat(consume("followed", "f", "--until-end"))
                .containsExactlyInAnyOrderElementsOf(more);
    }

    @Test
    void recordsAreNotCommittedWhenOutputFails() throws Exception {
        createTopic("unwritten", 1);
        var lines = produce("unwritten", 0, 100);
        var command =
                CliRunner.builder(
                        node.withBootstrap(
                                "consume",
                                "unwritten",
                                "--group",
                                "u",
                                "--from-beginning",
                                "--until-end"));

        var failed = command.redirectOutput(Path.of("/dev/full").toFile()).start();

        assertThat(new String(failed.getErrorStream().readAllBytes(), UTF_8))
                .contains("No space left");
        assertThat(failed.waitFor()).isEqualTo(1);
        assertThat(consume("unwritten", "u", "--from-beginning", "--until-end")).isEqualTo(lines);
    }

    @Test
    void membersShareTopicAndExitAtEnd() {
        createTopic("shared", 4);
        var lines = produce("shared", 0, 20_000);

        var members =
                IntStream.range(0, 2)
                        .mapToObj(
                                _ ->
                                        CompletableFuture.supplyAsync(
                                                () ->
                                                        consume(
                                                                "shared",
                                                                "s",
                                                                "--from-beginning",
                                                                "--until-end"),
                                                task -> Thread.ofPlatform().daemon().start(task)))
                        .toList();
        var read = members.stream().flatMap(member -> member.join().stream());

        assertThat(read).containsExactlyInAnyOrderElementsOf(lines);
    }

    @Test
    void newGroupStartsAtEarliestUnlessFromLatestIsSet() {
        createTopic("late", 1);
        var early = produce("late", 0, 5);

        assertThat(consume("late", "all", "--until-end")).isEqualTo(early);
        assertThat(consume("late", "l", "--from-latest", "--until-end")).isEmpty();
        var lines = produce("late", 5, 8);

        assertThat(consume("late", "l", "--until-end")).isEqualTo(lines);
        assertThat(consume("late", "all", "--until-end")).isEqualTo(lines);
    }

    private List<String> consume(String topic, String group, String... more) {
        var command = new ArrayList<>(List.of("consume", topic, "--group", group));
        command.addAll(List.of(more));
        return node.run(command.toArray(String[]::new))
                .assertSucceeded()
                .outText()
                .lines()
                .toList();
    }

    /// Produces the numbers `from` (inclusive) to `to` (exclusive) as lines, and returns them.
    private List<String> produce(String topic, int from, int to) {
        var lines = IntStream.range(from, to).mapToObj(String::valueOf).toList();
        var text = lines.stream().collect(Collectors.joining("\n", "", "\n"));
        node.runWithInput(text.getBytes(UTF_8), "produce", topic).assertSucceeded();
        return lines;
    }

    private void createTopic(String name, int partitions) {
        node.run("topic", "create", name, "--partitions", String.valueOf(partitions))
                .assertSucceeded();
    }

    private List<Long> lags(String group) {
        var lags = new ArrayList<Long>();
        node.run("group", "describe", group, "--output", "json")
                .assertSucceeded()
                .lastLineAsJson()
                .getAsJsonArray("partitions")
                .forEach(each -> lags.add(each.getAsJsonObject().get("lag").getAsLong()));
        return lags;
    }

    private static List<String> linesOf(BufferedReader out, int count) throws IOException {
        var lines = new ArrayList<String>();
        while (lines.size() < count) {
            lines.add(out.readLine());
        }
        return lines;
    }
}
