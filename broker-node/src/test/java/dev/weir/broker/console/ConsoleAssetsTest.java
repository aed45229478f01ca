// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Checks the console's static files without a browser, for total size, unsafe JavaScript, absolute
/// URLs and unresolved imports.
class ConsoleAssetsTest {

    private static final Path PAGES = Path.of("src/main/resources/console");

    /// Unmodified third-party files. Their licences are in `licences.txt`.
    private static final Set<String> THIRD_PARTY = Set.of("preact.js", "uplot.js", "uplot.css");

    private static final long MAX_BYTES = 300_000;

    private static TreeMap<String, String> files() throws IOException {
        var files = new TreeMap<String, String>();
        try (var all = Files.list(PAGES)) {
            for (var file : all.toList()) {
                files.put(file.getFileName().toString(), Files.readString(file));
            }
        }
        assertThat(files).containsKeys("index.html", "console.js");
        return files;
    }

    @Test
    void assetsStayWithinSizeLimit() throws IOException {
        long bytes =
                files().values().stream()
                        .mapToLong(text -> text.getBytes(StandardCharsets.UTF_8).length)
                        .sum();

        assertThat(bytes).isLessThan(MAX_BYTES);
    }

    @Test
    void scriptsUseNoHtmlInjectionOrEval() throws IOException {
        files().forEach(
                        (name, text) -> {
                            if (!THIRD_PARTY.contains(name)) {
                                assertThat(text)
                                        .as(name)
                                        .doesNotContain(
                                                "innerHTML",
                                                "outerHTML",
                                                "insertAdjacentHTML",
                                                "document.write",
                                                "eval(",
                                                "new Function",
                                                " style=",
                                                "dangerouslySet");
                            }
                        });
    }

    @Test
    void urlsAreRelative() throws IOException {
        var address =
                Pattern.compile(
                        "(?:src|href|from|fetch\\(|EventSource\\()\\s*=?\\s*[\"'](/|https?:)");
        files().forEach(
                        (name, text) -> {
                            if (!THIRD_PARTY.contains(name)) {
                                assertThat(address.matcher(text).find()).as(name).isFalse();
                            }
                        });
    }

    @Test
    void everyImportResolvesToAnExport() throws IOException {
        var files = files();
        var imported = Pattern.compile("import \\{([^}]*)} from \"\\./([a-z]+\\.js)\"");
        files.forEach(
                (name, text) -> {
                    var found = imported.matcher(text);
                    while (found.find()) {
                        var module = found.group(2);
                        assertThat(files).as(name).containsKey(module);
                        for (var each : found.group(1).split(",")) {
                            assertThat(files.get(module))
                                    .as("%s imports %s from %s", name, each, module)
                                    .containsPattern("export[^\n]*\\b" + each.strip() + "\\b");
                        }
                    }
                });
    }
}
