// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Runs the built single-file `weir` binary in a minimal environment: a `PATH` with only the
/// required tools, and the variables that the test passes.
final class WeirBinary {

    static final Path FILE = Path.of("../broker-node/target/weir").toAbsolutePath().normalize();

    /// The tools that the binary requires on a host: a shell, tar, gzip and some of coreutils.
    private static final List<String> TOOLS =
            List.of(
                    "sh", "tar", "gzip", "chmod", "id", "mkdir", "mktemp", "mv", "rm", "stat",
                    "sync", "tail", "touch");

    private final Path file;
    private final Path barePath;

    private WeirBinary(Path file, Path barePath) {
        this.file = file;
        this.barePath = barePath;
    }

    /// @param directory the directory to use as `PATH`; it is filled with links to the required
    ///   tools
    static WeirBinary withBarePath(Path directory) throws IOException {
        Files.createDirectories(directory);
        for (var tool : TOOLS) {
            var link = directory.resolve(tool);
            Files.deleteIfExists(link);
            Files.createSymbolicLink(link, find(tool));
        }
        return new WeirBinary(FILE, directory);
    }

    /// Returns a runner for another file, with the same `PATH`.
    WeirBinary withFile(Path other) {
        return new WeirBinary(other, barePath);
    }

    Process start(Map<String, String> environment, String... arguments) {
        var command = new ArrayList<>(List.of(file.toString()));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command);
        builder.environment().clear();
        builder.environment().put("PATH", barePath.toString());
        // Ignore any Weir installation on this machine.
        builder.environment().put("WEIR_SHARED_DIR", "");
        builder.environment().putAll(environment);
        try {
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Runs a command and waits for it to exit.
    CliRunner.Result run(Map<String, String> environment, String... arguments) {
        return await(start(environment, arguments));
    }

    static CliRunner.Result await(Process process) {
        CliRunner.close(process.getOutputStream());
        return CliRunner.await(
                process,
                CliRunner.read(process.getInputStream()),
                CliRunner.read(process.getErrorStream()));
    }

    private static Path find(String tool) {
        for (var directory : System.getenv("PATH").split(File.pathSeparator, -1)) {
            var candidate = Path.of(directory, tool);
            if (Files.isExecutable(candidate)) {
                return candidate;
            }
        }
        throw new AssertionError("no " + tool + " in PATH");
    }
}
