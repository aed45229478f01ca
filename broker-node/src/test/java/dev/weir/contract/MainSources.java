// SPDX-License-Identifier: Apache-2.0
package dev.weir.contract;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Finds the main source files of all modules that the root POM lists.
final class MainSources {

    private static final Path ROOT = Path.of("..");
    private static final Pattern MODULE = Pattern.compile("<module>([^<]+)</module>");

    private MainSources() {}

    /// A source file.
    ///
    /// @param name its path within the source directory, such as `weir/v1/audit.proto`
    record Source(Path file, String name) {}

    /// Returns the files `src/main/LANGUAGE/**/*.LANGUAGE`.
    static List<Source> find(String language) throws IOException {
        var sources = new ArrayList<Source>();
        var pom = Files.readString(ROOT.resolve("pom.xml"));
        for (var module : MODULE.matcher(pom).results().toList()) {
            var directory = ROOT.resolve(module.group(1), "src", "main", language);
            if (Files.isDirectory(directory)) {
                try (var files = Files.walk(directory)) {
                    files.filter(file -> file.toString().endsWith("." + language))
                            .map(file -> new Source(file, directory.relativize(file).toString()))
                            .forEach(sources::add);
                }
            }
        }
        return sources;
    }
}
