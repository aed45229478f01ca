// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Runs the scripts of `examples/schema-pipeline`, whose libraries `.ci/install` downloads.
final class PipelineExample {

    private static final Path DIRECTORY =
            Path.of("../examples/schema-pipeline").toAbsolutePath().normalize();

    private PipelineExample() {}

    /// Returns the absolute path of a file of the example. Fails if the libraries are missing.
    static Path file(String name) {
        if (!Files.isDirectory(DIRECTORY.resolve("flink/target/lib"))) {
            throw TestTools.missing("Flink");
        }
        return DIRECTORY.resolve(name);
    }

    /// Returns the command of a script, which uses the test's JDK and the built binary.
    static ProcessBuilder script(String name, String bootstrap) {
        var builder = CliRunner.builder().command(file(name).toString());
        var environment = builder.environment();
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put("WEIR", WeirBinary.FILE.toString());
        environment.put("BOOTSTRAP", bootstrap);
        environment.remove("REGISTRY");
        return builder;
    }

    /// Runs a file of Flink SQL, and returns the sorted rows of its queries.
    static List<String> runSql(Path sql, String bootstrap, String registryUrl) {
        var builder = script("sql.sh", bootstrap);
        builder.command().add(sql.toString());
        builder.environment().put("REGISTRY", registryUrl);
        return WeirBinary.await(CliRunner.start(builder))
                .assertSucceeded()
                .outText()
                .lines()
                .toList();
    }
}
