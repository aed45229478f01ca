// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.quarantine;

import dev.weir.cli.argument.OffsetConverter;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.function.IntSupplier;

/// The command-line options of commands that write saved records back to a topic: the target topic
/// and partition, and the offset of the first saved record to restore.
public final class RestoreTargetOptions {

    @Option(
            names = "--topic",
            required = true,
            paramLabel = "TOPIC",
            description = "An existing topic.")
    private String topic = "";

    @Option(
            names = "--partition",
            paramLabel = "P",
            description = "The target partition. Default: the number of the records' partition.")
    private @Nullable Integer partition;

    @Option(
            names = "--from-offset",
            converter = OffsetConverter.class,
            paramLabel = "OFFSET",
            description =
                    "Skip the stored records below this offset. A restore that fails prints the"
                            + " value with which to continue.")
    private long fromOffset;

    public String topic() {
        return topic;
    }

    /// Returns a writer for the target. Fails if it does not exist.
    ///
    /// @param sourcePartition called only if no partition was given
    public RecordRestorer open(WeirClient client, IntSupplier sourcePartition) {
        return new RecordRestorer(
                client,
                topic,
                partition == null ? sourcePartition.getAsInt() : partition,
                fromOffset);
    }
}
