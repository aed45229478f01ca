// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

/// Tests that packing the same jars in a different directory produces a byte-identical `weir`
/// binary.
@Order(1)
@Tag("build")
class ReproducibleBinaryIT {

    @TempDir Path otherDirectory;

    @Test
    void repackingSameJarsProducesIdenticalBinary() throws Exception {
        // Given the same jars in a different directory
        var built = Path.of("../broker-node").toRealPath();
        var module = otherDirectory.resolve("broker-node");
        Files.createDirectories(module.resolve("target"));
        Files.copy(built.resolve("../LICENSE"), otherDirectory.resolve("LICENSE"));
        copy(built.resolve("src"), module);
        for (var input : new String[] {"weir.jar", "weir.sbom.json", "lib"}) {
            var source = built.resolve("target").resolve(input);
            if (Files.exists(source)) {
                copy(source, module.resolve("target"));
            }
        }

        // When they are packed
        var pack = module.resolve("src/main/sh/pack.sh").toString();
        ShellCommand.run("sh", pack, System.getProperty("java.home"), module.toString());

        // Then the binaries are identical. If not, the unpacked contents are compared to show the
        // difference.
        var repacked = module.resolve("target/weir");
        if (Files.mismatch(repacked, WeirBinary.FILE) != -1) {
            var first = unpack(WeirBinary.FILE, "first");
            var second = unpack(repacked, "second");
            assertThat(ShellCommand.output("diff", "-r", "-q", first, second)).isEmpty();
        }
        assertThat(Files.mismatch(repacked, WeirBinary.FILE)).isEqualTo(-1);
    }

    /// Unpacks a binary under `target/reproducible`, where it can be inspected after a failure.
    private static String unpack(Path file, String name) {
        var directory = Path.of("target/reproducible", name).toAbsolutePath().toString();
        ShellCommand.run("rm", "-rf", directory);
        ShellCommand.run("env", "WEIR_CACHE_DIR=" + directory, file.toString(), "--version");
        ShellCommand.run("sh", "-c", "mv " + directory + "/*/* " + directory);
        return directory;
    }

    private static void copy(Path from, Path into) {
        ShellCommand.run("cp", "-r", from.toString(), into.toString());
    }
}
