// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.regex.Pattern;

/// Locates the output of `./mvnw -Prelease deploy`, and the documented examples that use it.
public final class ReleaseFiles {

    /// The directory of the downloadable files.
    public static final Path DIST = absolute("../packaging/target/dist");

    /// The Maven repository.
    public static final Path REPOSITORY =
            absolute(System.getProperty("weir.repository", "../target/repository"));

    private ReleaseFiles() {}

    /// Returns the only file in [#DIST] whose name matches a glob pattern.
    public static Path find(String glob) throws IOException {
        var matches = new ArrayList<Path>();
        try (var files = Files.newDirectoryStream(DIST, glob)) {
            files.forEach(matches::add);
        }
        assertThat(matches).as("%s in %s, which -Prelease builds", glob, DIST).hasSize(1);
        return matches.getFirst();
    }

    /// Returns the first code block in `language` on a Markdown page, whose path is relative to the
    /// root of the sources.
    static String codeBlock(String page, String language) throws IOException {
        var text = Files.readString(Path.of("..", page));
        var block = Pattern.compile("(?s)```" + language + "\n(.*?)```").matcher(text);
        assertThat(block.find()).as("%s block in %s", language, page).isTrue();
        return block.group(1);
    }

    private static Path absolute(String path) {
        return Path.of(path).toAbsolutePath().normalize();
    }
}
