// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.argument.TimestampParser;
import dev.weir.cli.backup.RestoreOptions.Expiry;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigUnit;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;

/// The `weir backup restore` command, which writes a backup into a cluster.
@Command(
        name = "restore",
        description = {
            "Restores a backup into a running cluster: the topics with their configuration, every"
                    + " record at its original offset, the consumer groups' offsets and"
                    + " configuration, the schemas, and the ACLs and quotas.",
            "It verifies the backup before it changes anything. The topics must be missing or"
                    + " empty, and the groups must have no members. The command can be stopped or"
                    + " killed at any time, and resumes when run again.",
            "If LOCATION is a remote.storage.url, it restores deleted or lost tiered topics without"
                    + " a backup."
        },
        footer = {
            "",
            "Examples:",
            "  weir backup restore /backups/weir --bootstrap new-1:9400 --dry-run",
            "  weir backup restore /backups/weir --bootstrap new-1:9400",
            "  weir backup restore /backups/weir --replication-factor 1 --keep-expired",
            "  weir backup restore /backups/weir --topic orders@3     a deleted topic, as of run 3",
            "  weir backup restore /backups/weir --topic orders@3 --as orders-lost",
            "  weir backup restore /backups/weir --allow-incomplete",
            "  weir backup restore s3://acme-weir/backup --bootstrap new-1:9400",
            "  weir backup restore s3://acme-weir/tiered --topic clicks     a deleted tiered topic"
        })
final class BackupRestoreCommand extends ClientCommand {
    @Mixin private BackupOptions options = new BackupOptions();
    @Mixin private TieredFromOption tieredFrom = new TieredFromOption();

    @Option(
            names = "--replication-factor",
            paramLabel = "N",
            description = "The replication factor of the new topics. Default: as in the backup.")
    private @Nullable Integer replicationFactor;

    @Option(
            names = "--config",
            paramLabel = "KEY=VALUE",
            description =
                    "Set a configuration value on all restored topics, instead of the one in the"
                            + " backup. May be repeated.")
    private Map<String, String> configs = new TreeMap<>();

    @Option(
            names = "--dry-run",
            description = "Check each topic and show what would be restored, but change nothing.")
    private boolean isDryRun;

    @Option(
            names = "--allow-incomplete",
            description =
                    "Restore even if the backup lacks records of offline or corrupt partitions, or"
                            + " group offsets.")
    private boolean allowsIncomplete;

    @Option(
            names = "--keep-expired",
            description =
                    "Turn off the retention of each topic in which it would delete restored"
                        + " records. Without this option or --allow-expiry, such a restore does not"
                        + " start.")
    private boolean keepsExpired;

    @Option(
            names = "--allow-expiry",
            description = "Let each topic's retention delete restored records that are beyond it.")
    private boolean allowsExpiry;

    @Option(
            names = "--restore-grants",
            description =
                    "Add the backup's grants to the original cluster or to one that has ACLs, even"
                            + " if they were revoked there.")
    private boolean restoresGrants;

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description =
                    "Restore the topic that --topic selects under this name, without its group"
                            + " offsets.")
    private @Nullable String newName;

    @Option(
            names = "--as-of",
            paramLabel = "T",
            description =
                    "If LOCATION is a remote.storage.url, restore the records that were uploaded at"
                            + " time T, even if they were deleted since: "
                            + TimestampParser.SYNTAX_HELP)
    private @Nullable String asOf;

    @Option(
            names = "--settings-of",
            paramLabel = "RUN",
            description =
                    "Restore the ACLs, quotas and blocked users of an earlier run instead of the"
                            + " last one, and add its groups. 'weir backup verify' lists the runs.")
    private @Nullable Integer settingsRun;

    @Override
    protected void run(WeirClient client) {
        if (replicationFactor != null && replicationFactor < 1) {
            throw new CommandFailedException(
                    "--replication-factor is %d: it must be at least 1"
                            .formatted(replicationFactor));
        }
        useClusterEndpoint(client);
        var choices =
                new RestoreOptions(
                        options.filter(),
                        replicationFactor == null ? 0 : replicationFactor,
                        configs,
                        options.retryTimeout(),
                        options.skipsSecurity(),
                        options.skipsSchemas(),
                        allowsIncomplete,
                        expiry(),
                        restoresGrants,
                        Optional.ofNullable(newName),
                        settingsRun == null ? OptionalInt.empty() : OptionalInt.of(settingsRun),
                        options.location().bucket(),
                        asOf == null
                                ? OptionalLong.empty()
                                : OptionalLong.of(
                                        TimestampParser.parse(
                                                "--as-of", asOf, System.currentTimeMillis())),
                        tieredFrom.location(options.location()),
                        options.location().service());
        RestorePlan plan;
        long writtenBytes;
        List<TieredTopicRestorer.Range> tiered;
        try (var progress = new BackupProgressPrinter(err());
                var directory =
                        options.location()
                                .openForReading(
                                        new ClusterRetrier(options.retryTimeout(), progress));
                var restorer = new BackupRestorer(client, directory, choices, progress)) {
            plan = restorer.plan();
            progress.clear();
            if (!isJsonOutput()) {
                printPlan(plan);
            }
            writtenBytes = isDryRun ? 0 : restorer.restore(plan);
            tiered = restorer.tieredPartitions();
        }
        printResult(plan, tiered, writtenBytes);
    }

    private Expiry expiry() {
        if (keepsExpired && allowsExpiry) {
            throw new CommandFailedException(
                    "--keep-expired and --allow-expiry contradict each other: specify only one");
        }
        if (keepsExpired) {
            return Expiry.KEEP;
        }
        return allowsExpiry ? Expiry.ALLOW : Expiry.UNDECIDED;
    }

    private void useClusterEndpoint(WeirClient client) {
        if (options.location().bucket().isPresent()) {
            try (var progress = new BackupProgressPrinter(err())) {
                new ClusterBucket(
                                client.admin(),
                                new ClusterRetrier(options.retryTimeout(), progress))
                        .settings()
                        .ifPresent(options.location()::inheritFrom);
            }
        }
    }

    private void printResult(
            RestorePlan plan, List<TieredTopicRestorer.Range> tiered, long writtenBytes) {
        if (!isJsonOutput() && !tiered.isEmpty()) {
            printTiered(tiered);
        }
        if (isJsonOutput()) {
            out().println(
                            BackupShortfallText.addTo(
                                            SecurityBackupText.json(plan.security()),
                                            plan.shortfall())
                                    .put("dryRun", isDryRun)
                                    .put(
                                            "schemaVersions",
                                            plan.schemas().source().versions().size())
                                    .put(
                                            "topics",
                                            plan.topics().stream()
                                                    .map(BackupRestoreCommand::json)
                                                    .toList())
                                    .put("groups", List.copyOf(plan.groups()))
                                    .put(
                                            "tieredPartitions",
                                            tiered.stream()
                                                    .map(BackupRestoreCommand::rangeJson)
                                                    .toList())
                                    .put("writtenBytes", writtenBytes));
        } else if (isDryRun) {
            err().println("dry run: nothing was restored");
        } else {
            out().println(
                            "%s (topics: %d, groups: %d, records: %,d)"
                                    .formatted(
                                            switch (plan.shortfall().status()) {
                                                case "complete" -> "restore complete";
                                                case "behind" -> "restored a backup that is behind";
                                                default -> "restored an incomplete backup";
                                            },
                                            plan.topics().size(),
                                            plan.groups().size(),
                                            plan.topics().stream()
                                                    .mapToLong(each -> each.verified().records())
                                                    .sum()));
        }
    }

    private void printTiered(List<TieredTopicRestorer.Range> ranges) {
        var table = new TextTable("TIERED PARTITION", "START", "END", "END AT BACKUP");
        ranges.forEach(
                each ->
                        table.add(
                                each.partition(),
                                each.startOffset(),
                                each.endOffset(),
                                Objects.toString(each.backupEndOffset(), "-")));
        table.print(out());
    }

    private static JsonBuilder rangeJson(TieredTopicRestorer.Range range) {
        return JsonBuilder.object()
                .put("topic", range.partition().topic())
                .put("partition", range.partition().partition())
                .put("startOffset", range.startOffset())
                .put("endOffset", range.endOffset())
                .put("backupEndOffset", range.backupEndOffset());
    }

    private void printPlan(RestorePlan plan) {
        var table =
                new TextTable(
                        "TOPIC", "PARTITIONS", "REPLICAS", "RECORDS", "SIZE", "GROUPS", "ACTION");
        for (var topic : plan.topics()) {
            var backup = topic.backup();
            table.add(
                    backup.label(),
                    backup.partitions().size(),
                    topic.replicationFactor() == 0 ? "default" : topic.replicationFactor(),
                    topic.verified().records(),
                    ConfigUnit.BYTES.format(topic.verified().sizeBytes()),
                    backup.groups().size(),
                    action(topic));
        }
        table.print(out());
        SecurityBackupText.print(out(), plan.security());
        if (!plan.schemas().source().versions().isEmpty()) {
            out().println(plan.schemas().summary());
        }
        out().flush();
    }

    private static JsonBuilder json(RestorePlan.Topic topic) {
        var configs = JsonBuilder.object();
        topic.configs().forEach(configs::put);
        return JsonBuilder.object()
                .put("name", topic.backup().name())
                .put("partitions", topic.backup().partitions().size())
                .put("replicationFactor", topic.replicationFactor())
                .put("records", topic.verified().records())
                .put("sizeBytes", topic.verified().sizeBytes())
                .put("configs", configs)
                .put("action", action(topic));
    }

    private static String action(RestorePlan.Topic topic) {
        return topic.action().name().toLowerCase(Locale.ROOT);
    }
}
