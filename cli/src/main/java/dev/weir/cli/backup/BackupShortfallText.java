// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupShortfall;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;

/// Formats the part of the output of `weir backup` that lists the records and group offsets missing
/// from a backup.
final class BackupShortfallText {
    private BackupShortfallText() {}

    /// Adds the fields `status`, `schemaFailure`, `staleSchemas`, `hidden`, `maySplitTransactions`,
    /// `missing` and `heldOffsets` to `json`, and returns it.
    static JsonBuilder addTo(JsonBuilder json, BackupShortfall shortfall) {
        var held = shortfall.heldOffsets();
        return json.put("status", shortfall.status())
                .put("schemaFailure", shortfall.schemaFailure())
                .put("staleSchemas", shortfall.hasStaleSchemas())
                .put("hidden", shortfall.hidden())
                .put("maySplitTransactions", shortfall.maySplitTransactions())
                .put(
                        "missing",
                        shortfall.missing().stream().map(BackupShortfallText::json).toList())
                .put(
                        "heldOffsets",
                        held == null
                                ? null
                                : JsonBuilder.object()
                                        .put(
                                                "readAtMs",
                                                held.readAtMs() == 0 ? null : held.readAtMs())
                                        .put("failure", held.failure())
                                        .put("aheadOf", shortfall.offsetsAheadOf()));
    }

    private static JsonBuilder json(BackupShortfall.Entry entry) {
        return JsonBuilder.object()
                .put("topic", entry.topic())
                .put("partition", entry.partition())
                .put("fromOffset", entry.range().fromOffset())
                .put("toOffset", entry.range().toOffset())
                .put("cause", entry.range().cause())
                .put("detail", entry.range().detail());
    }

    /// @throws CommandFailedException if the backup is incomplete
    static void failIfIncomplete(BackupShortfall shortfall) {
        if (shortfall.isIncomplete()) {
            throw new CommandFailedException(
                    "the backup is incomplete, and has everything except what the warnings name:"
                            + " 'weir cluster health' or 'weir transaction list' shows the cause;"
                            + " correct it and run 'weir backup create' again");
        }
    }
}
