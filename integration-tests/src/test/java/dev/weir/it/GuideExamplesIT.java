// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;

import com.google.gson.JsonParser;

import dev.weir.testkit.GuideBlock;

import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Runs the `sh` blocks of each guide in order, against a new `weir dev` cluster of three nodes.
@Tag("help-examples")
class GuideExamplesIT {

    @TempDir private Path directory;

    static Stream<Named<String>> scripts() throws IOException {
        return GuideBlock.readAll().stream()
                .filter(block -> block.kind().equals("sh"))
                .collect(
                        groupingBy(
                                GuideBlock::page,
                                TreeMap::new,
                                mapping(GuideBlock::code, joining())))
                .entrySet()
                .stream()
                .map(page -> Named.of(page.getKey(), page.getValue()));
    }

    @ParameterizedTest
    @MethodSource("scripts")
    void everyCommandSucceeds(String script) throws Exception {
        var work = Files.createDirectory(directory.resolve("work"));
        Files.createSymbolicLink(work.resolve("examples"), GuideBlock.ROOT.resolve("examples"));
        var log = directory.resolve("dev.log");
        var dev =
                CliRunner.start(
                        CliRunner.builder("dev", "--base-port", "0")
                                .redirectError(Redirect.to(log.toFile())));
        try {
            var line = dev.inputReader(UTF_8).readLine();
            assertThat(line).as("the output of weir dev: %s", Files.readString(log)).isNotNull();
            var ready = JsonParser.parseString(line).getAsJsonObject();
            var node = ready.getAsJsonArray("nodes").get(0).getAsJsonObject();
            var console = URI.create(node.get("console").getAsString()).getAuthority();
            var commands =
                    script.replace("127.0.0.1:9400", node.get("address").getAsString())
                            .replace("127.0.0.1:9801", console);

            var shell = CliRunner.builder().directory(work.toFile());
            shell.command(List.of("bash", "-exo", "pipefail", "-c", commands));
            shell.environment().put("WEIR_BOOTSTRAP", ready.get("bootstrap").getAsString());
            shell.environment()
                    .put("PATH", WeirBinary.FILE.getParent() + ":" + System.getenv("PATH"));
            var process = CliRunner.start(shell);

            var result = WeirBinary.await(process);
            assertThat(result.exitCode()).as(result.toString()).isZero();
        } finally {
            dev.toHandle().destroy();
            dev.waitFor();
        }
    }
}
