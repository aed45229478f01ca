// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.CliRunResult;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Edits a directory of cluster files, and runs commands on it as one user.
///
/// @param connection the options with which commands connect
record FilesOperator(Path directory, String connection) {
    static final String NO_DIFFERENCE = "the cluster matches the files";

    /// Replaces the YAML file.
    FilesOperator declare(String yaml) {
        write("cluster.yaml", yaml);
        return this;
    }

    /// Writes a file, in which `'` stands for `"`.
    Path write(String name, String text) {
        try {
            return Files.writeString(
                    Files.createDirectories(directory).resolve(name), text.replace('\'', '"'));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Writes an Avro record with the given fields.
    Path writeRecord(String file, String name, String fields) {
        return write(file, "{'type':'record','name':'%s','fields':[%s]}".formatted(name, fields));
    }

    CliRunResult run(String line) {
        return CliRunResult.of(line + " " + connection);
    }

    /// Runs commands that must succeed, and returns the output of the last one.
    String weir(String... lines) {
        return Stream.of(lines).map(line -> run(line).succeeded()).toList().getLast();
    }

    /// Runs `apply`, `diff` or `export`, with options, on the directory.
    CliRunResult onFiles(String command) {
        return run(command + " " + directory);
    }

    /// Applies the files, checks that no difference remains, and returns the output of `apply`.
    String apply(String... options) {
        var out = onFiles(("apply " + String.join(" ", options)).strip()).succeeded();
        var diff = List.of(options).contains("--prune") ? "diff --prune" : "diff";
        assertThat(onFiles(diff).succeeded()).contains(NO_DIFFERENCE);
        return out;
    }

    /// Runs a command on the directory that must fail, and returns all its output.
    String failing(String command) {
        var result = onFiles(command);
        assertThat(result.exitCode()).as("%s", result).isOne();
        return result.out() + result.err();
    }

    /// Returns the content of each file in the directory, by relative path.
    Map<String, String> contents() throws IOException {
        var contents = new TreeMap<String, String>();
        try (var files = Files.walk(directory)) {
            for (var file : files.filter(Files::isRegularFile).toList()) {
                contents.put(directory.relativize(file).toString(), Files.readString(file));
            }
        }
        return contents;
    }
}
