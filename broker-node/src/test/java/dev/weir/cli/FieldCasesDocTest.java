// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Checks that every case in `docs/internals/field-cases.md` names a test that exists.
class FieldCasesDocTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern ROW = Pattern.compile("\\| .+ \\| .+ \\| `(\\w+)#(\\w+)` \\|");

    @Test
    void everyRowNamesExistingTest() throws IOException {
        var rows =
                Files.readAllLines(ROOT.resolve("docs/internals/field-cases.md")).stream()
                        .filter(line -> line.startsWith("| ") && !line.startsWith("| Scenario |"))
                        .toList();
        assertThat(rows).hasSizeGreaterThan(80);
        var sources = sources();

        for (var row : rows) {
            var cells = ROW.matcher(row);
            assertThat(cells.matches()).as(row).isTrue();
            // Several modules may have a class with the same name.
            var files = sources.getOrDefault(cells.group(1) + ".java", List.of());
            var text = new StringBuilder();
            for (var file : files) {
                text.append(Files.readString(file));
            }
            assertThat(text.toString()).as(row).contains("void " + cells.group(2) + "(");
        }
    }

    /// Returns the source files of all modules, by file name.
    private static Map<String, List<Path>> sources() throws IOException {
        var sources = new HashMap<String, List<Path>>();
        try (var modules = Files.newDirectoryStream(ROOT, Files::isDirectory)) {
            for (var module : modules) {
                var tests = module.resolve("src/test");
                if (Files.isDirectory(tests)) {
                    try (var files = Files.walk(tests)) {
                        files.forEach(
                                file ->
                                        sources.computeIfAbsent(
                                                        file.getFileName().toString(),
                                                        _ -> new ArrayList<>())
                                                .add(file));
                    }
                }
            }
        }
        return sources;
    }
}
