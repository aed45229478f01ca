// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Checks, with real processes, that Weir does not have problems that users have reported for other
/// brokers and their command-line tools.
@Timeout(180)
@Tag("commands")
class FieldCasesIT {

    /// A default locale in which `%d` produces non-ASCII digits.
    private static final Map<String, String> ARABIC_LOCALE =
            Map.of("WEIR_JVM_OPTS", "-XX:TieredStopAtLevel=1 -Duser.language=ar -Duser.country=EG");

    @TempDir static Path directory;

    private static DevNodeProcess node;

    @BeforeAll
    static void start() {
        node = DevNodeProcess.start(directory.resolve("cluster"), ARABIC_LOCALE);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    /// Files with non-ASCII digits in their names would not be found after a restart.
    @Test
    void nodeWithArabicLocaleWritesAsciiFileNames() throws IOException {
        create("egypt");
        node.runWithInput(lines("a"), "produce", "egypt").assertSucceeded();

        assertThat(FileTrees.files(node.dataDir()))
                .map(file -> file.getFileName().toString())
                .contains("00000000000000000000.log")
                .allMatch(name -> name.chars().allMatch(c -> c < 128));
        assertThat(Files.readString(node.dataDir().resolve("meta.properties")))
                .contains("node.id=1");
    }

    /// Covers pipelines such as `(echo a; sleep 30) | weir produce t` and `weir consume t | while
    /// read ..`.
    @Test
    void linesAreDeliveredWhilePipesStayOpen() throws Exception {
        create("pipes");
        var reader = CliRunner.start(node.withBootstrap("consume", "pipes", "--from-beginning"));
        var writer = CliRunner.start(node.withBootstrap("produce", "pipes"));
        try (var consumerOutput = new BufferedReader(reader.inputReader(UTF_8));
                var producerInput = writer.getOutputStream()) {
            for (var line : List.of("first", "second")) {
                var bytes = lines(line);
                CliRunner.write(producerInput, bytes, 0, bytes.length);

                assertThat(consumerOutput.readLine()).isEqualTo(line);
            }
            assertThat(writer.isAlive()).isTrue();
        } finally {
            reader.destroyForcibly();
            writer.destroyForcibly();
        }
    }

    @Test
    void consumingOneRecordAdvancesGroupByOne() {
        create("one");
        node.runWithInput(lines("a", "b", "c"), "produce", "one").assertSucceeded();

        for (var expected : List.of("a\n", "b\n")) {
            var result = node.run("consume", "one", "--group", "one by one", "--max-records", "1");
            assertThat(result.assertSucceeded().outText()).isEqualTo(expected);
        }
    }

    @Test
    void producerDoesNotRecreateDeletedTopic() throws Exception {
        create("gone");
        var writer = CliRunner.start(node.withBootstrap("produce", "gone", "--verbose"));
        var err = CliRunner.read(writer.getErrorStream());
        try (var receipts = new BufferedReader(writer.inputReader(UTF_8));
                var producerInput = writer.getOutputStream()) {
            var line = lines("x");
            CliRunner.write(producerInput, line, 0, line.length);
            assertThat(receipts.readLine()).isEqualTo("0 0");
            node.run("topic", "delete", "gone").assertSucceeded();

            CliRunner.write(producerInput, line, 0, line.length);
            CliRunner.close(producerInput);

            assertThat(writer.waitFor(CliRunner.TIMEOUT)).isTrue();
        } finally {
            writer.destroyForcibly();
        }
        assertThat(writer.exitValue()).isEqualTo(1);
        assertThat(err.join()).asString(UTF_8).contains("there is no topic");
        assertThat(node.run("topic", "list").outText().lines()).doesNotContain("gone");
    }

    @Test
    void producesFromStandardInputBetweenFiles() throws IOException {
        create("files");
        var before = Files.write(directory.resolve("before"), lines("1"));
        var after = Files.writeString(directory.resolve("after"), "no newline at the end");
        node.runWithInput(lines("2"), "produce", "files", before.toString(), "-", after.toString())
                .assertSucceeded();

        assertThat(consumeAll("files")).isEqualTo("1\n2\nno newline at the end\n");
    }

    /// The user's terminal would otherwise interpret escape sequences in a record.
    @Test
    void jsonOutputEscapesTerminalControlCodes() {
        create("escapes");
        node.runWithInput(lines("\u001b[31mred"), "produce", "escapes").assertSucceeded();

        var json =
                node.run("consume", "escapes", "--offset", "0", "--until-end", "--output", "json")
                        .assertSucceeded();

        assertThat(json.outText()).doesNotContain("\u001b");
        assertThat(json.lastLineAsJson().get("value").getAsString()).isEqualTo("\u001b[31mred");
    }

    @Test
    void binaryValueIsPrintedAsBase64() {
        create("bytes");
        node.runWithInput(new byte[] {(byte) 0xFF, 0, 7}, "produce", "bytes").assertSucceeded();

        var json =
                node.run("consume", "bytes", "--offset", "0", "--until-end", "--output", "json")
                        .assertSucceeded()
                        .lastLineAsJson();

        assertThat(json.has("value")).isFalse();
        assertThat(json.get("valueBase64").getAsString()).isEqualTo("/wAH");
    }

    @Test
    void consumingEmptyTopicUntilEndReturnsImmediately() {
        create("empty");

        assertThat(consumeAll("empty")).isEmpty();
    }

    private static void create(String topic) {
        node.run("topic", "create", topic, "--partitions", "1").assertSucceeded();
    }

    private static String consumeAll(String topic) {
        return node.run("consume", topic, "--from-beginning", "--until-end")
                .assertSucceeded()
                .outText();
    }

    private static byte[] lines(String... lines) {
        return (String.join("\n", lines) + "\n").getBytes(UTF_8);
    }
}
