// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;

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

    private static Path absolute(String path) {
        return Path.of(path).toAbsolutePath().normalize();
    }
}
