// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks the console's static files without a browser, for download size, unsafe JavaScript,
/// absolute URLs and unresolved imports.
class ConsoleAssetsTest {

    private static final Path PAGES = Path.of("src/main/resources/console");

    /// The files that come from Maven artifacts. Their licences are in `licences.txt`.
    private static final Set<String> THIRD_PARTY = Set.of("preact.js", "uplot.js", "uplot.css");

    private static final Pattern STATIC_IMPORT = Pattern.compile("from \"\\./([a-z]+\\.js)\"");
    private static final Pattern LAZY_IMPORT =
            Pattern.compile("import\\(\"\\./([a-z]+\\.js)\"\\), \"(\\w+)\"");

    /// The limits on what a browser with an empty cache downloads to show one page.
    private static final long MAX_PAGE_BYTES = 300_000;

    private static final long MAX_OVERVIEW_BYTES = 150_000;
    private static final long MAX_LOGIN_BYTES = 25_000;

    private static TreeMap<String, String> files() throws IOException {
        var files = new TreeMap<String, String>();
        try (var all = Files.list(PAGES)) {
            for (var file : all.toList()) {
                files.put(file.getFileName().toString(), Files.readString(file));
            }
        }
        for (var name : THIRD_PARTY) {
            var bytes = ConsoleAssets.read(name);
            assertThat(bytes).as(name).isNotEmpty();
            files.put(name, new String(bytes, StandardCharsets.UTF_8));
        }
        assertThat(files).containsKeys("index.html", "console.js");
        return files;
    }

    /// Returns the size of the named files and of all that they import statically.
    private static long downloadBytes(Map<String, String> files, Collection<String> names) {
        var needed = new HashSet<String>();
        var pending = new ArrayDeque<>(names);
        while (!pending.isEmpty()) {
            var name = pending.poll();
            if (needed.add(name)) {
                STATIC_IMPORT
                        .matcher(files.get(name))
                        .results()
                        .forEach(found -> pending.add(found.group(1)));
            }
        }
        return needed.stream()
                .mapToLong(name -> files.get(name).getBytes(StandardCharsets.UTF_8).length)
                .sum();
    }

    @Test
    void everyPageStaysWithinItsDownloadLimit() throws IOException {
        var files = files();
        var overview =
                List.of(
                        "index.html",
                        "mark.svg",
                        "console.css",
                        "console.js",
                        "uplot.js",
                        "uplot.css");
        var pages = LAZY_IMPORT.matcher(files.get("console.js")).results().toList();

        assertThat(downloadBytes(files, StaticFileHandler.LOGIN_FILES)).isLessThan(MAX_LOGIN_BYTES);
        assertThat(downloadBytes(files, overview)).isLessThan(MAX_OVERVIEW_BYTES);
        assertThat(pages).hasSizeGreaterThan(6);
        for (var page : pages) {
            var names = Stream.concat(overview.stream(), Stream.of(page.group(1))).toList();
            assertThat(downloadBytes(files, names)).as(page.group(1)).isLessThan(MAX_PAGE_BYTES);
        }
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
                    for (var lazy : LAZY_IMPORT.matcher(text).results().toList()) {
                        assertThat(files.get(lazy.group(1)))
                                .contains("export function " + lazy.group(2) + "(");
                    }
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
