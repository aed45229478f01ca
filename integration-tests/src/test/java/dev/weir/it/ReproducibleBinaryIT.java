// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

@Order(1)
@Tag("long")
class ReproducibleBinaryIT {

    @TempDir Path elsewhere;

    @Test
    void packingTheSameJarsElsewhereAndLaterGivesTheSameBytes() throws Exception {
        // Given the same jars in a tree of another name
        var built = Path.of("../broker-node").toRealPath();
        var module = elsewhere.resolve("broker-node");
        Files.createDirectories(module.resolve("target"));
        Files.copy(built.resolve("../LICENSE"), elsewhere.resolve("LICENSE"));
        copy(built.resolve("src"), module);
        for (var input : new String[] {"weir.jar", "weir.sbom.json", "lib"}) {
            var source = built.resolve("target").resolve(input);
            if (Files.exists(source)) {
                copy(source, module.resolve("target"));
            }
        }

        // When they are packed
        var pack = module.resolve("src/main/sh/pack.sh").toString();
        Shell.run("sh", pack, System.getProperty("java.home"), module.toString());

        // Then the program is the same, and so is the file
        var again = module.resolve("target/weir");
        if (Files.mismatch(again, Binary.FILE) != -1) {
            var first = unpack(Binary.FILE, "first");
            var second = unpack(again, "second");
            assertThat(Shell.output("diff", "-r", "-q", first, second)).isEmpty();
        }
        assertThat(Files.mismatch(again, Binary.FILE)).isEqualTo(-1);
    }

    /// Where it can be looked at afterwards.
    private static String unpack(Path file, String name) {
        var directory = Path.of("target/reproducible", name).toAbsolutePath().toString();
        Shell.run("rm", "-rf", directory);
        Shell.run("env", "WEIR_CACHE_DIR=" + directory, file.toString(), "--version");
        Shell.run("sh", "-c", "mv " + directory + "/*/* " + directory);
        return directory;
    }

    private static void copy(Path from, Path into) {
        Shell.run("cp", "-r", from.toString(), into.toString());
    }
}
