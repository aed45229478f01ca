// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/// Checks the links within the documentation, and the references to it from the sources.
class DocLinksTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path DOCS = ROOT.resolve("docs");
    private static final Set<String> SKIPPED_DIRECTORIES =
            Set.of(".git", ".venv", "node_modules", "target");

    private static final Pattern CODE_BLOCK = Pattern.compile("(?s)```.*?```");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
    private static final Pattern RELATIVE_LINK = Pattern.compile("]\\((?!\\w+:)([^)\\s]+)\\)");
    private static final Pattern REFERENCE = Pattern.compile("\\bdocs/[\\w/-]+\\.md(#[\\w-]+)?");

    @Test
    void everyRelativeLinkResolves() throws IOException {
        var broken = new ArrayList<String>();
        for (var page : files(ROOT, ".*\\.md")) {
            for (var link : links(page)) {
                var target = link.startsWith("#") ? page.getFileName() + link : link;
                if (!resolves(page.getParent(), target)) {
                    broken.add(ROOT.relativize(page) + ": " + link);
                }
            }
        }

        assertThat(broken).isEmpty();
    }

    @Test
    void everyReferenceFromSourcesResolves() throws IOException {
        var broken = new ArrayList<String>();
        for (var file : files(ROOT, ".*\\.(java|proto|js|yml|sh|properties)")) {
            for (var reference : REFERENCE.matcher(Files.readString(file)).results().toList()) {
                if (!resolves(ROOT, reference.group())) {
                    broken.add(ROOT.relativize(file) + ": " + reference.group());
                }
            }
        }

        assertThat(broken).isEmpty();
    }

    @Test
    void everyPageIsListedInAnIndex() throws IOException {
        var indexes = files(DOCS, "README\\.md");
        var listed = new ArrayList<>(indexes);
        for (var index : indexes) {
            links(index).forEach(link -> listed.add(index.resolveSibling(link).normalize()));
        }

        assertThat(files(DOCS, ".*\\.md")).hasSizeGreaterThan(20).isSubsetOf(listed);
    }

    /// Returns whether the file of `PATH[#ANCHOR]` exists and has a heading with that anchor.
    private static boolean resolves(Path directory, String link) throws IOException {
        var parts = link.split("#", 2);
        var file = directory.resolve(parts[0]);
        return Files.exists(file) && (parts.length == 1 || anchors(file).contains(parts[1]));
    }

    /// Returns the anchors that GitHub generates for the headings of a page.
    private static List<String> anchors(Path page) throws IOException {
        return HEADING.matcher(prose(page))
                .results()
                .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
                .map(heading -> heading.replaceAll("[^\\w -]", "").replace(' ', '-'))
                .toList();
    }

    private static List<String> links(Path page) throws IOException {
        return RELATIVE_LINK.matcher(prose(page)).results().map(link -> link.group(1)).toList();
    }

    private static String prose(Path page) throws IOException {
        return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    }

    private static List<Path> files(Path directory, String namePattern) throws IOException {
        var files = new ArrayList<Path>();
        Files.walkFileTree(
                directory,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult preVisitDirectory(
                            Path path, BasicFileAttributes unused) {
                        return SKIPPED_DIRECTORIES.contains(String.valueOf(path.getFileName()))
                                ? FileVisitResult.SKIP_SUBTREE
                                : FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFile(Path path, BasicFileAttributes unused) {
                        if (path.getFileName().toString().matches(namePattern)) {
                            files.add(path);
                        }
                        return FileVisitResult.CONTINUE;
                    }
                });
        return files;
    }
}
