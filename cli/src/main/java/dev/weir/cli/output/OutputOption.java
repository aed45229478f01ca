// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.output;

import picocli.CommandLine.Option;

/// The `--output` option, which selects the format of a command's output.
public final class OutputOption {
    /// The value of `--output`.
    public enum Format {
        /// Human-readable text.
        TEXT,
        /// JSON for scripts, printed as the last line on standard output.
        JSON
    }

    @Option(
            names = "--output",
            paramLabel = "text|json",
            defaultValue = "text",
            description = "Output format. Default: ${DEFAULT-VALUE}.")
    private Format format = Format.TEXT;

    public boolean isJson() {
        return format == Format.JSON;
    }
}
