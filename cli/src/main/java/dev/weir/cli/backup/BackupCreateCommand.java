// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupShortfall;
import dev.weir.cli.command.ClientCommand;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigUnit;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.List;
import java.util.Set;

/// The `weir backup create` command, which creates a backup or brings it up to date.
@Command(
        name = "create",
        description = {
            "Backs up a running cluster to a directory or bucket: the topics' configuration, every"
                    + " record at its offset, the consumer groups' offsets and configuration, the"
                    + " schemas, and the ACLs and quotas. It does not back up passwords.",
            "If the directory holds a backup of this cluster, only new records are added, and"
                    + " expired ones are dropped. Records that delete-records or a shortened"
                    + " retention removed are kept for 7 days, as the version TOPIC@removed. The"
                    + " command can be stopped or killed at any time: the previous backup stays"
                    + " intact, and the next run resumes.",
            "If a partition is offline or corrupt, or ACLs may hide topics from the user, the"
                    + " command saves everything else, records what is missing, and exits with 1."
        },
        footer = {
            "",
            "Examples:",
            "  weir backup create /backups/weir",
            "  weir backup create /backups/orders --topic orders --topic 'audit-*'",
            "  weir backup create /backups/weir --exclude 'tmp-*' --prune",
            "  weir backup create /backups/weir --discard orders@3",
            "  weir backup create s3://acme-weir/backup --skip-tiered-records"
        })
final class BackupCreateCommand extends ClientCommand {
    @Mixin private BackupOptions options = new BackupOptions();

    @Option(
            names = "--prune",
            description =
                    "Remove the former versions of the selected topics that an earlier run found"
                            + " deleted. Versions with lost or removed records are kept.")
    private boolean prunes;

    @Option(
            names = "--discard",
            paramLabel = "VERSION",
            description =
                    "Remove a former version, such as orders@3 or orders@removed, or a topic that"
                            + " this run does not select. The backup may have the only copy of its"
                            + " records. May be repeated.")
    private List<String> discarded = List.of();

    @Option(
            names = "--skip-tiered-records",
            description =
                    "Do not copy the records of tiered topics. A restore takes those that are"
                            + " uploaded from the cluster's bucket, so the backup does not keep"
                            + " records that are deleted from these topics.")
    private boolean skipsTieredRecords;

    @Override
    protected void run(WeirClient client) {
        BackupCreator.Result result;
        BackupShortfall shortfall;
        try (var progress = new BackupProgressPrinter(err());
                var directory =
                        options.location()
                                .openForWriting(
                                        new ClusterRetrier(options.retryTimeout(), progress))) {
            result =
                    new BackupCreator(client, directory, options.retryTimeout(), progress)
                            .run(
                                    new CreateOptions(
                                            options.filter(),
                                            prunes,
                                            Set.copyOf(discarded),
                                            options.skipsSecurity(),
                                            options.skipsSchemas(),
                                            skipsTieredRecords));
            shortfall = BackupShortfall.of(result.manifest());
            shortfall.describe().forEach(progress::onWarning);
        }
        var manifest = result.manifest();
        long topics = manifest.topics().stream().filter(each -> !each.isFormer()).count();
        long sizeBytes = manifest.sizeBytes();
        if (isJsonOutput()) {
            out().println(
                            BackupShortfallText.addTo(
                                            SecurityBackupText.json(manifest.security()), shortfall)
                                    .put("run", manifest.run())
                                    .put("schemaVersions", manifest.schemaVersions())
                                    .put("topics", topics)
                                    .put("formerTopics", manifest.topics().size() - topics)
                                    .put("groups", manifest.groups().size())
                                    .put("sizeBytes", sizeBytes)
                                    .put("copiedBytes", result.copiedBytes()));
        } else {
            SecurityBackupText.print(out(), manifest.security());
            if (manifest.schemaVersions() > 0) {
                out().println("schema versions: " + manifest.schemaVersions());
            }
            out().println(
                            "backup %s (run: %d, topics: %d, groups: %d, size: %s, copied in this run: %s)"
                                    .formatted(
                                            shortfall.status(),
                                            manifest.run(),
                                            topics,
                                            manifest.groups().size(),
                                            ConfigUnit.BYTES.format(sizeBytes),
                                            ConfigUnit.BYTES.format(result.copiedBytes())));
        }
        BackupShortfallText.failIfIncomplete(shortfall);
    }
}
