// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import dev.weir.client.StartPosition;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

/// The mutually exclusive options that select the new offsets in a `reset-offsets` command.
public final class OffsetResetTarget {
    @Option(names = "--to-earliest", description = "Reset to the earliest offset.")
    private boolean earliest;

    @Option(
            names = "--to-latest",
            description = "Reset to the end, so that only new records are consumed.")
    private boolean latest;

    @Option(
            names = "--to-offset",
            converter = OffsetConverter.class,
            paramLabel = "N",
            description = "Reset to this offset, or to the nearest valid one.")
    private long offset;

    @Option(
            names = "--to-timestamp",
            paramLabel = "T",
            description =
                    "Reset to the first record at or after T, or to the end if there is"
                            + " none: "
                            + TimestampParser.SYNTAX_HELP)
    private @Nullable String timestamp;

    @Option(
            names = "--shift-by",
            paramLabel = "N",
            description = "Move the offsets forward by N, or backward if N is negative.")
    private @Nullable Long records;

    /// Returns the value of `--shift-by`, or null if another option was given.
    public @Nullable Long shift() {
        return records;
    }

    /// Returns the position to reset to. It has no meaning if there is a [#shift].
    public StartPosition position() {
        if (earliest) {
            return StartPosition.EARLIEST;
        }
        if (latest) {
            return StartPosition.LATEST;
        }
        return timestamp == null
                ? StartPosition.at(offset)
                : StartPosition.atTimestamp(
                        TimestampParser.parse(
                                "--to-timestamp", timestamp, System.currentTimeMillis()));
    }
}
