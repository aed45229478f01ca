// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Checks that `docs/internals/ratis.md`, which lists Weir's workarounds for the Raft library
/// Apache Ratis, is up to date. For example, every class and test that the page names must exist.
class RatisDocTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path PAGE = ROOT.resolve("docs/internals/ratis.md");
    private static final Pattern NAME = Pattern.compile("`([A-Z]\\w+)(?:#(\\w+))?`");

    @Test
    void namesOnlyClassesAndTestsThatExist() throws IOException {
        var sources = new ArrayList<Path>();
        for (var module : List.of("metadata-quorum", "broker-services", "integration-tests")) {
            sources.addAll(filesIn(ROOT.resolve(module, "src")));
        }
        var names = NAME.matcher(Files.readString(PAGE)).results().toList();
        assertThat(names).hasSizeGreaterThan(50);

        for (var name : names) {
            var file = sources.stream().filter(f -> f.endsWith(name.group(1) + ".java")).findAny();
            assertThat(file).as(name.group()).isPresent();
            if (name.group(2) != null) {
                assertThat(file.orElseThrow()).content().contains("void " + name.group(2) + "(");
            }
        }
    }

    @Test
    void namesATestInEveryRow() throws IOException {
        var rows = Files.readAllLines(PAGE).stream().filter(line -> line.startsWith("|")).skip(2);

        assertThat(rows).isNotEmpty().allMatch(row -> row.matches(".* `\\w+Test#\\w+` \\|"));
    }

    @Test
    void listsEveryClassThatUsesReflection() throws IOException {
        var page = Files.readString(PAGE);

        for (var file : filesIn(Path.of("src/main/java/dev/weir/metadata/quorum"))) {
            if (Files.readString(file).contains("setAccessible")) {
                assertThat(page)
                        .contains("`" + file.getFileName().toString().replace(".java", "`"));
            }
        }
    }

    private static List<Path> filesIn(Path directory) throws IOException {
        try (var files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile).toList();
        }
    }
}
