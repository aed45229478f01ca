// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.nio.file.Path;

/// What every scenario asks.
final class CommonBenchmarkOptions {

    /// Form of the answer.
    enum OutputFormat {
        /// Tables, then the JSON line.
        TEXT,
        /// The JSON line alone.
        JSON
    }

    @Option(
            names = "--runs",
            paramLabel = "N",
            defaultValue = "4",
            description = "Counted runs of each. Default: ${DEFAULT-VALUE}.")
    int runs;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Where data and logs are. Default: a temporary directory.")
    @Nullable Path directory;

    @Option(names = "--keep", description = "Leave the directory there.")
    boolean keepDirectory;

    @Option(
            names = "--keep-topics",
            description = {
                "Delete topics only at the end, so that memory stays full of cached pages, as on a"
                    + " node that has worked for a while. For virtual machines whose host takes"
                    + " free memory back: there each page that is used again costs many times what"
                    + " writing to it does, and the figures are the host's."
            })
    boolean keepTopics;

    @Option(
            names = "--settle-ms",
            paramLabel = "MS",
            defaultValue = "2000",
            description = "Pause before each run. Default: ${DEFAULT-VALUE}.")
    long settleMs;

    @Option(
            names = "--output",
            paramLabel = "text|json",
            defaultValue = "text",
            description = "Default: ${DEFAULT-VALUE}.")
    OutputFormat output = OutputFormat.TEXT;

    @Option(
            names = "--json-file",
            paramLabel = "FILE",
            description = "The JSON line is appended to it.")
    @Nullable Path jsonFile;

    @Option(
            names = "--weir",
            paramLabel = "FILE",
            description =
                    "A Weir to measure. Default: the one file of this repository, built first when"
                            + " a source is newer.")
    @Nullable Path weirBinary;

    @Option(
            names = "--before",
            paramLabel = "FILE",
            description =
                    "Another build of Weir, which takes the place of Kafka: what a change costs.")
    @Nullable Path baselineBinary;

    /// @throws ComparisonException a number is out of its range
    void validate() {
        if (runs < 1 || settleMs < 0) {
            throw new ComparisonException("use --runs 1 or more, and no negative --settle-ms");
        }
    }
}
