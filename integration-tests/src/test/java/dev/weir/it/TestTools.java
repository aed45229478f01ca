// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;

/// Locates the programs that tests run, and fails the test if one is missing. `.ci/install`
/// installs them; tests never do.
public final class TestTools {

    /// Contains the programs that `.ci/install` does not install as system packages.
    private static final Path INSTALLED =
            Path.of("../target/ci-tools/bin").toAbsolutePath().normalize();

    private TestTools() {}

    /// Returns the path of a program.
    ///
    /// @param program a path, or a name that is searched in `target/ci-tools/bin` and then in
    ///   `PATH`
    public static String find(String program) {
        Stream<Path> candidates =
                program.contains("/")
                        ? Stream.of(Path.of(program))
                        : directories().map(directory -> directory.resolve(program));
        return candidates
                .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
                .findFirst()
                .orElseThrow(() -> missing(program))
                .toString();
    }

    private static Stream<Path> directories() {
        var path = Arrays.stream(System.getenv("PATH").split(File.pathSeparator, -1));
        return Stream.concat(Stream.of(INSTALLED), path.map(directory -> Path.of(directory)));
    }

    /// Returns the failure of a test that needs something that `.ci/install` provides.
    static AssertionError missing(String what) {
        var shard = System.getProperty("shard");
        var remedy =
                shard == null
                        ? "`.ci/install SHARD`, where SHARD is the tag of the test"
                        : "`.ci/install " + shard + "`";
        return new AssertionError(what + " is not installed. Run " + remedy);
    }
}
