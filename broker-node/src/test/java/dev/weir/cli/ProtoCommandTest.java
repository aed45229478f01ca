// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Tests that `weir proto` writes the public `.proto` files and everything that they import.
class ProtoCommandTest {

    private static final Path SOURCES = Path.of("../api-proto/src/main/proto");

    /// The `google/rpc` files, which the build extracts from `proto-google-common-protos`.
    private static final Path IMPORTS = Path.of("../api-proto/target/proto-imports");

    @TempDir Path directory;

    @Test
    void writesPublicProtosIdenticalToSources() throws IOException {
        var out = new StringWriter();
        var code = Weir.run(new PrintWriter(out), new PrintWriter(out), "proto", target());

        assertThat(code).as(out::toString).isZero();
        var written = protos(directory.resolve("protos"));
        assertThat(out.toString().lines())
                .containsExactlyElementsOf(
                        written.stream().map(file -> target() + "/" + file).toList());
        assertThat(written)
                .isEqualTo(
                        Stream.concat(protos(IMPORTS).stream(), protos(SOURCES).stream())
                                .filter(file -> !file.startsWith("weir/internal"))
                                .toList())
                .allSatisfy(
                        file ->
                                assertThat(directory.resolve("protos").resolve(file))
                                        .hasSameTextualContentAs(source(file)));
    }

    @Test
    void noImportsWritesOnlyTheFilesOfWeir() throws IOException {
        var out = new PrintWriter(new StringWriter());

        assertThat(Weir.run(out, out, "proto", "--no-imports", target())).isZero();

        assertThat(protos(Path.of(target())))
                .isEqualTo(
                        protos(SOURCES).stream()
                                .filter(file -> file.startsWith("weir/v1"))
                                .toList());
    }

    @Test
    void allProtoImportsExist() throws IOException {
        for (var file : protos(SOURCES)) {
            assertThat(Files.readAllLines(SOURCES.resolve(file)))
                    .filteredOn(line -> line.startsWith("import "))
                    .map(line -> line.split("\"", 3)[1])
                    .filteredOn(imported -> !imported.startsWith("google/protobuf/"))
                    .allSatisfy(imported -> assertThat(source(Path.of(imported))).exists());
        }
    }

    private static Path source(Path file) {
        return (file.startsWith("google") ? IMPORTS : SOURCES).resolve(file);
    }

    private String target() {
        return directory.resolve("protos").toString();
    }

    private static List<Path> protos(Path below) throws IOException {
        try (var files = Files.walk(below)) {
            return files.filter(Files::isRegularFile).map(below::relativize).sorted().toList();
        }
    }
}
