// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.BackupShortfall;
import dev.weir.cli.backup.core.GroupOffsetSelector;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.OutputOption;
import dev.weir.cli.output.TextTable;
import dev.weir.common.config.ConfigUnit;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/// The `weir backup verify` command, which checks a backup's checksums and lists its contents.
@Command(
        name = "verify",
        mixinStandardHelpOptions = true,
        description =
                "Reads a whole backup, checks all checksums, and lists its topics. It needs no"
                    + " cluster. The exit code is 0 if the backup is intact, and 1 if it is damaged"
                    + " or incomplete.",
        footer = {
            "",
            "Examples:",
            "  weir backup verify /backups/weir",
            "  weir backup verify /backups/weir --output json",
            "  weir backup verify s3://acme-weir/backup"
        })
final class BackupVerifyCommand implements Callable<Integer> {
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

    @Mixin private BackupLocationOptions location = new BackupLocationOptions();
    @Mixin private TieredFromOption tieredFrom = new TieredFromOption();

    @Mixin private OutputOption output = new OutputOption();

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public Integer call() {
        BackupManifest manifest;
        List<VerifiedTopic> topics;
        List<Integer> settingsRuns;
        BackupShortfall shortfall;
        var progress = new BackupProgressPrinter(spec.commandLine().getErr());
        var retrier = new ClusterRetrier(RETRY_TIMEOUT, progress);
        try (progress;
                var directory = location.openForReading(retrier);
                var finder =
                        new TieredTopicFinder(
                                tieredFrom.location(location),
                                location.service(),
                                retrier,
                                progress)) {
            var stored = directory.requireManifest();
            manifest =
                    GroupOffsetSelector.selectForRestore(
                            stored,
                            stored.topics().stream()
                                    .map(
                                            each ->
                                                    each.isTiered()
                                                            ? finder.check(stored, each, Map.of())
                                                            : each)
                                    .toList());
            var _ = directory.readSchemas(manifest);
            topics =
                    new BackupVerifier(directory, progress)
                            .verify(manifest.topics()).stream().map(finder::withContents).toList();
            settingsRuns = List.copyOf(new FormerSettings(directory).runs());
            shortfall = BackupShortfall.of(manifest);
            shortfall.describe().forEach(progress::onWarning);
            if (manifest.topics().stream().anyMatch(TopicBackup::isTiered)) {
                progress.onWarning(
                        "the objects of tiered topics were checked for their presence and size, but"
                            + " their records were not read; records that are deleted from these"
                            + " topics stay only in the cluster's bucket, for"
                            + " remote.log.delete.delay.ms");
            }
        }
        var out = spec.commandLine().getOut();
        if (output.isJson()) {
            out.println(
                    BackupShortfallText.addTo(
                                    SecurityBackupText.json(manifest.security()), shortfall)
                            .put("formerSettings", settingsRuns)
                            .put("clusterId", manifest.clusterId())
                            .put("run", manifest.run())
                            .put("schemaVersions", manifest.schemaVersions())
                            .put("createdAtMs", manifest.createdAtMs())
                            .put(
                                    "topics",
                                    topics.stream().map(BackupVerifyCommand::json).toList()));
        } else {
            print(out, manifest, topics, settingsRuns, shortfall);
        }
        out.flush();
        BackupShortfallText.failIfIncomplete(shortfall);
        return 0;
    }

    private static void print(
            PrintWriter out,
            BackupManifest manifest,
            List<VerifiedTopic> topics,
            List<Integer> settingsRuns,
            BackupShortfall shortfall) {
        var table =
                new TextTable(
                        "TOPIC", "PARTITIONS", "REPLICAS", "RECORDS", "SIZE", "GROUPS", "AS OF");
        for (var verified : topics) {
            var topic = verified.topic();
            table.add(
                    topic.label(),
                    topic.partitions().size(),
                    topic.replicationFactor(),
                    verified.records(),
                    ConfigUnit.BYTES.format(verified.sizeBytes()),
                    topic.groups().size(),
                    Instant.ofEpochMilli(topic.capturedAtMs()).truncatedTo(ChronoUnit.SECONDS));
        }
        table.print(out);
        SecurityBackupText.print(out, manifest.security());
        if (manifest.schemaVersions() > 0) {
            out.println("schema versions: " + manifest.schemaVersions());
        }
        topics.stream()
                .map(VerifiedTopic::topic)
                .filter(TopicBackup::isDiverged)
                .forEach(
                        each ->
                                out.println(
                                        each.label()
                                                + " has records that the cluster may have lost"));
        topics.stream()
                .map(VerifiedTopic::topic)
                .filter(TopicBackup::isRemoved)
                .forEach(each -> out.println(RemovedRecordsText.describe(each)));
        if (!settingsRuns.isEmpty()) {
            out.println("runs with former ACLs, quotas or groups: " + settingsRuns);
        }
        var status = shortfall.status();
        out.println(
                "the backup is %s (cluster: %s, run: %d, groups: %d)"
                        .formatted(
                                status.equals("complete") ? "intact" : status,
                                manifest.clusterId(),
                                manifest.run(),
                                manifest.groups().size()));
    }

    private static JsonBuilder json(VerifiedTopic verified) {
        var topic = verified.topic();
        var configs = JsonBuilder.object();
        topic.configs().forEach(configs::put);
        var partitions =
                topic.partitions().stream()
                        .map(
                                each ->
                                        JsonBuilder.object()
                                                .put("logStartOffset", each.logStartOffset())
                                                .put("endOffset", each.endOffset()))
                        .toList();
        return JsonBuilder.object()
                .put("name", topic.label())
                .put("former", topic.isFormer())
                .put("diverged", topic.isDiverged())
                .put("keptUntilMs", topic.isRemoved() ? topic.keptUntilMs() : null)
                .put("uncopiedOffsets", topic.isRemoved() ? topic.uncopiedOffsets() : null)
                .put("tiered", topic.isTiered())
                .put("capturedAtMs", topic.capturedAtMs())
                .put("replicationFactor", topic.replicationFactor())
                .put("records", verified.records())
                .put("sizeBytes", verified.sizeBytes())
                .put("configs", configs)
                .put("partitions", partitions)
                .put("groups", List.copyOf(topic.groups().keySet()));
    }
}
