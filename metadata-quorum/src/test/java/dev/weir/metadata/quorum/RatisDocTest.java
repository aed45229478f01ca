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

/// Checks that `docs/internals/architecture.md#ratis`, which lists Weir's workarounds for the Raft
/// library Apache Ratis, is up to date. For example, every class and test that it names must exist.
class RatisDocTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path PAGE = ROOT.resolve("docs/internals/architecture.md");
    private static final Pattern NAME = Pattern.compile("`([A-Z]\\w+)(?:#(\\w+))?`");

    @Test
    void namesOnlyClassesAndTestsThatExist() throws IOException {
        var sources = new ArrayList<Path>();
        for (var module : List.of("metadata-quorum", "broker-services", "integration-tests")) {
            sources.addAll(filesIn(ROOT.resolve(module, "src")));
        }
        var names = NAME.matcher(section()).results().toList();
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
        var rows = section().lines().filter(line -> line.startsWith("|")).skip(2);

        assertThat(rows).isNotEmpty().allMatch(row -> row.matches(".* `\\w+Test#\\w+` \\|"));
    }

    @Test
    void listsEveryClassThatUsesReflection() throws IOException {
        var section = section();

        for (var file : filesIn(Path.of("src/main/java/dev/weir/metadata/quorum"))) {
            if (Files.readString(file).contains("setAccessible")) {
                assertThat(section)
                        .contains("`" + file.getFileName().toString().replace(".java", "`"));
            }
        }
    }

    private static String section() throws IOException {
        return Files.readString(PAGE).split("\n## Ratis\n")[1].split("\n## ")[0];
    }

    private static List<Path> filesIn(Path directory) throws IOException {
        try (var files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile).toList();
        }
    }
}
