// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.config;

import dev.weir.api.v1.AlterConfigsResponse;
import dev.weir.api.v1.DeletionEstimate;
import dev.weir.api.v1.DeletionPlan;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.Admin;
import dev.weir.client.AlterMode;
import dev.weir.client.ConfigResource;
import dev.weir.common.config.ConfigUnit;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Applies a configuration change from the CLI. If the change would delete records, such as a
/// shorter retention, it first shows what would be deleted and requires confirmation.
///
/// @param <T> the type of the response to the change
/// @param change sends the change in the given mode
/// @param planOf extracts the deletion plan from a response
/// @param irreversibleEffects extracts from a preview the other effects that cannot be undone. They
///   are shown in a dry run, and need confirmation only on a terminal
public record ConfigChangeConfirmer<T>(
        ClientCommand command,
        ConfirmationOptions confirmation,
        Function<AlterMode, T> change,
        Function<T, DeletionPlan> planOf,
        Function<T, List<String>> irreversibleEffects) {

    /// Changes the configuration of a resource; see [#run].
    public static Optional<AlterConfigsResponse> alter(
            ClientCommand command,
            ConfirmationOptions confirmation,
            Admin admin,
            ConfigResource scope,
            Map<String, String> set,
            List<String> removed) {
        return new ConfigChangeConfirmer<>(
                        command,
                        confirmation,
                        mode -> admin.alterConfigs(scope, set, removed, mode),
                        AlterConfigsResponse::getDeletionPlan,
                        _ -> List.of())
                .run(
                        _ -> {
                            var seen = admin.describeConfigs(scope).getConfigsList();
                            return mode -> admin.alterConfigs(scope, set, removed, mode, seen);
                        });
    }

    /// Applies the change and, unless the output is JSON, prints its deletion plan.
    ///
    /// @param pin called with the preview before the user is asked. Returns the change with the
    ///   precondition that what was shown is still true
    /// @return the response, or empty after a dry run, in which case all output has been printed
    /// @throws CommandFailedException if the deletion was not confirmed
    public Optional<T> run(Function<T, Function<AlterMode, T>> pin) {
        if (confirmation.isConfirmed()) {
            var response = change.apply(AlterMode.ALLOW_DELETION);
            if (!command.isJsonOutput()) {
                print(planOf.apply(response));
            }
            return Optional.of(response);
        }
        var preview = change.apply(AlterMode.VALIDATE_ONLY);
        var plan = planOf.apply(preview);
        var effects = irreversibleEffects.apply(preview);
        boolean deletes = plan.getTotalPartitions() > 0;
        if (!deletes && !confirmation.isDryRun()) {
            if (!effects.isEmpty() && ConfirmationOptions.hasTerminal()) {
                var pinned = pin.apply(preview);
                warn(effects);
                ConfirmationOptions.ask(command);
                return Optional.of(pinned.apply(AlterMode.KEEP_RECORDS));
            }
            return Optional.of(change.apply(AlterMode.KEEP_RECORDS));
        }
        warn(effects);
        if (command.isJsonOutput()) {
            command.out()
                    .println(
                            JsonBuilder.object()
                                    .put("dryRun", true)
                                    .put("deletionPlan", json(plan))
                                    .put("warnings", effects));
        } else if (deletes) {
            print(plan);
        } else {
            command.out().println("The change deletes none of the records that are stored now.");
        }
        if (confirmation.isDryRun()) {
            command.err().println("dry run: nothing was changed");
            return Optional.empty();
        }
        var pinned = pin.apply(preview);
        ConfirmationOptions.prompt(command);
        return Optional.of(pinned.apply(AlterMode.ALLOW_DELETION));
    }

    private void warn(List<String> effects) {
        effects.forEach(effect -> command.err().println("warning: " + effect));
    }

    private void print(DeletionPlan plan) {
        if (plan.getTotalPartitions() == 0) {
            return;
        }
        var out = command.out();
        var table =
                new TextTable("TOPIC", "PARTITION", "RECORDS", "BYTES", "EXPIRED", "COMPACTABLE");
        for (var partition : plan.getPartitionsList()) {
            var estimate = partition.getEstimate();
            if (partition.hasEstimate()) {
                table.add(
                        partition.getTopic(),
                        partition.getPartition(),
                        estimate.getRecords(),
                        estimate.getBytes(),
                        estimate.getExpiredRecords(),
                        estimate.getCompactableRecords());
            } else {
                table.add(partition.getTopic(), partition.getPartition(), "unknown", "", "", "");
            }
        }
        table.print(out);
        if (plan.getTotalPartitions() > plan.getPartitionsCount()) {
            out.printf(
                    "... and %d more partition(s)%n",
                    plan.getTotalPartitions() - plan.getPartitionsCount());
        }
        var total = plan.getTotal();
        printIfAny(
                total.getRecords(),
                "record(s), "
                        + ConfigUnit.BYTES.format(total.getBytes())
                        + " on each replica, are deleted by the next retention check.");
        printIfAny(
                total.getExpiredRecords(),
                "expired record(s) are deleted once the rest of their segment has expired too.");
        printIfAny(
                total.getCompactableRecords(),
                "record(s) become subject to compaction, which keeps only the last record of each"
                        + " key.");
        printIfAny(
                plan.getUnknownPartitions(),
                "partition(s) have no responding leader; any of their records may be deleted.");
    }

    private void printIfAny(long count, String text) {
        if (count > 0) {
            command.out().println(count + " " + text);
        }
    }

    /// Returns the plan as JSON. An unknown estimate is null.
    public static JsonBuilder json(DeletionPlan plan) {
        return JsonBuilder.object()
                .put("totalPartitions", plan.getTotalPartitions())
                .put("unknownPartitions", plan.getUnknownPartitions())
                .put("total", json(plan.getTotal()))
                .put(
                        "partitions",
                        plan.getPartitionsList().stream()
                                .map(
                                        partition ->
                                                JsonBuilder.object()
                                                        .put("topic", partition.getTopic())
                                                        .put("partition", partition.getPartition())
                                                        .put(
                                                                "estimate",
                                                                partition.hasEstimate()
                                                                        ? json(
                                                                                partition
                                                                                        .getEstimate())
                                                                        : null))
                                .toList());
    }

    private static JsonBuilder json(DeletionEstimate estimate) {
        return JsonBuilder.object()
                .put("records", estimate.getRecords())
                .put("bytes", estimate.getBytes())
                .put("expiredRecords", estimate.getExpiredRecords())
                .put("compactableRecords", estimate.getCompactableRecords());
    }
}
