// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The command-line options shared by all benchmark scenarios.
final class CommonBenchmarkOptions {

    /// The value of `--output`.
    enum OutputFormat {
        /// Tables followed by the JSON line.
        TEXT,
        /// Only the JSON line.
        JSON
    }

    @Option(
            names = "--runs",
            paramLabel = "N",
            defaultValue = "4",
            description = "The number of measured runs per system. Default: ${DEFAULT-VALUE}.")
    int runs;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "The directory for data and logs. Default: a temporary directory.")
    @Nullable Path directory;

    @Option(names = "--keep", description = "Keep the directory after the benchmark.")
    boolean keepDirectory;

    @Option(
            names = "--keep-topics",
            description = {
                "Delete topics only at the end, so that the page cache stays full, as on a"
                    + " long-running node. Use this on virtual machines whose host reclaims free"
                    + " memory: reusing a reclaimed page costs many times more than writing to it,"
                    + " and would dominate the results."
            })
    boolean keepTopics;

    @Option(
            names = "--settle-ms",
            paramLabel = "MS",
            defaultValue = "2000",
            description = "The pause before each run. Default: ${DEFAULT-VALUE}.")
    long settleMs;

    @Option(
            names = "--output",
            paramLabel = "text|json",
            defaultValue = "text",
            description = "Output format. Default: ${DEFAULT-VALUE}.")
    OutputFormat output = OutputFormat.TEXT;

    @Option(
            names = "--json-file",
            paramLabel = "FILE",
            description = "Append the JSON line to this file.")
    @Nullable Path jsonFile;

    @Option(
            names = "--weir",
            paramLabel = "FILE",
            description =
                    "The Weir binary to measure. Default: this repository's binary, rebuilt first"
                            + " if the sources have changed.")
    @Nullable Path weirBinary;

    @Option(
            names = "--before",
            paramLabel = "FILE",
            description =
                    "Compare with this other Weir binary instead of Kafka, to measure the effect of"
                            + " a change.")
    @Nullable Path baselineBinary;

    @Option(
            names = "--heap",
            paramLabel = "SIZE",
            description =
                    "The heap of each node of both systems, such as 2g. Default: each system's own,"
                            + " or 512m in 'growth'.")
    @Nullable String heap;

    @Option(
            names = "--weir-config",
            paramLabel = "KEY=VALUE",
            description = "Add this setting to every Weir node, including those of --before.")
    List<String> weirSettings = new ArrayList<>();

    /// Validates the options.
    ///
    /// @throws ComparisonException if a number is out of range
    void validate() {
        if (runs < 1 || settleMs < 0) {
            throw new ComparisonException(
                    "--runs must be at least 1, and --settle-ms must not be negative");
        }
    }
}
