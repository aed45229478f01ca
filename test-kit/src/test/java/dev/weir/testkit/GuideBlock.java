// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// A fenced code block of the README or of a guide.
///
/// @param page the path of the page, relative to the repository
/// @param kind the text after the opening fence, such as `java` or `sh no-run`
/// @param code the lines of the block, without the indentation of its fence
public record GuideBlock(String page, String kind, String code) {

    /// The repository, as seen from the working directory of a module's tests.
    public static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private static final Pattern BLOCK = Pattern.compile("(?ms)^( *)```([^\n]*)\n(.*?)^\\1```$");

    /// Reads the blocks of all pages, each page's in their order.
    public static List<GuideBlock> readAll() throws IOException {
        var pages = new ArrayList<>(List.of(ROOT.resolve("README.md")));
        for (var directory : List.of("docs/getting-started", "docs/guides")) {
            try (var files = Files.list(ROOT.resolve(directory))) {
                files.filter(file -> file.toString().endsWith(".md")).sorted().forEach(pages::add);
            }
        }
        var blocks = new ArrayList<GuideBlock>();
        for (var page : pages) {
            for (var block : BLOCK.matcher(Files.readString(page)).results().toList()) {
                blocks.add(
                        new GuideBlock(
                                ROOT.relativize(page).toString(),
                                block.group(2),
                                block.group(3).indent(-block.group(1).length())));
            }
        }
        return blocks;
    }
}
