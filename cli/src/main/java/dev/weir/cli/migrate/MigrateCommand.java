// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.address.HostPort;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.copy.TopicFilter;
import dev.weir.cli.copy.TopicPatternConverter;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProgressLine;
import dev.weir.cli.output.TextTable;
import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.cli.schema.copy.SourceRegistryOptions;
import dev.weir.client.WeirClient;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.common.text.TextEscaper;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// The `weir migrate` command, which copies topics, their records at the same offsets, and consumer
/// group offsets from a running Kafka cluster to Weir.
@Command(
        name = "migrate",
        description = {
            "Copies topics from a running Kafka cluster: their configuration, every record at its"
                    + " original offset, and the offsets of consumer and share groups.",
            "It keeps copying new records until Ctrl-C or, with --cutover, until it has caught up."
                + " It can be stopped or killed at any time and resumes when run again. No other"
                + " client may write to the target topics during the migration."
        },
        footer = {
            "",
            "Exit codes:",
            "  0  with --cutover: everything was copied",
            "  1  failed, or something is missing, such as the offsets of a group",
            "  2  invalid arguments",
            "",
            "In three steps:",
            "  weir migrate --from kafka-1:9092 --dry-run     show what would be copied",
            "  weir migrate --from kafka-1:9092               copy continuously",
            "  weir migrate --from kafka-1:9092 --cutover     after stopping the producers: copy"
                    + " the remaining records and group offsets, then verify",
            "",
            "Examples:",
            "  weir migrate --from kafka-1:9092,kafka-2:9092 --topic orders --topic 'audit-*'",
            "  weir migrate --from kafka-1:9092 --schema-registry http://registry:8081 --cutover",
            "  weir migrate --from kafka-1:9093 --from-config client.properties --exclude 'tmp-*'"
        })
public final class MigrateCommand extends ClientCommand {

    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long REPORT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);
    private static final int BYTES_PER_MB = 1_000_000;

    @Option(
            names = "--from",
            paramLabel = "HOST:PORT[,..]",
            required = true,
            description = "The addresses of one or more source Kafka brokers; one is enough.")
    private String from = "";

    @Option(
            names = "--from-config",
            paramLabel = "FILE",
            description =
                    "A client properties file for the source, as for Kafka's --command-config. TLS"
                            + " and the SASL mechanisms PLAIN, SCRAM, GSSAPI and OAUTHBEARER are"
                            + " supported.")
    private @Nullable Path fromConfig;

    @Option(
            names = "--schema-registry",
            paramLabel = "URL",
            description =
                    "Also copy the schemas of this registry, with their ids, as 'weir schema"
                            + " import' does.")
    private @Nullable String registryUrl;

    @Option(
            names = "--skip-schemas",
            description =
                    "Do not copy schemas. If the source has any, this option or --schema-registry"
                            + " is required.")
    private boolean skipsSchemas;

    @Mixin private SourceRegistryOptions registry = new SourceRegistryOptions();

    @Option(
            names = "--topic",
            converter = TopicPatternConverter.class,
            paramLabel = "NAME",
            description =
                    "Copy only the matching topics; * matches any characters. May be repeated."
                            + " Default: all.")
    private List<String> topics = List.of();

    @Option(
            names = "--exclude",
            converter = TopicPatternConverter.class,
            paramLabel = "NAME",
            description = "Do not copy the matching topics. May be repeated.")
    private List<String> excluded = List.of();

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description =
                    "With --cutover, copy only the matching groups; * matches any characters. May"
                            + " be repeated. Default: all.")
    private List<String> groups = List.of();

    @Option(names = "--dry-run", description = "Show what would be copied, and change nothing.")
    private boolean isDryRun;

    @Option(
            names = "--cutover",
            description =
                    "Stop once all records are copied and the source topics have had no writes for"
                            + " 2 seconds. Then copy the group offsets and verify the records"
                            + " against the source.")
    private boolean isCutover;

    @Option(
            names = "--no-verify",
            description = "With --cutover, skip the verification, which reads all records again.")
    private boolean skipsVerification;

    private volatile boolean hasSourceResponded;

    @Override
    protected Optional<WaitReasonPrinter.Cause> waitingFor() {
        return hasSourceResponded
                ? Optional.empty()
                : Optional.of(
                        new WaitReasonPrinter.Cause("KAFKA", from + " has not responded yet"));
    }

    @Override
    protected void run(WeirClient client) throws IOException, GeneralSecurityException {
        if (registryUrl != null && skipsSchemas) {
            throw new CommandFailedException(
                    "--schema-registry and --skip-schemas contradict each other: omit one");
        }
        var report = new MigrationReport(err());
        var schemas =
                registryUrl == null
                        ? Optional.<SchemaMigration>empty()
                        : Optional.of(
                                new SchemaMigration(registry.open(registryUrl), client, report));
        var brokers = Arrays.stream(from.split(",", -1)).map(MigrateCommand::broker).toList();
        try (var migration =
                new KafkaMigration(
                        SourceClientConfig.read(brokers, fromConfig),
                        client,
                        schemas.isPresent())) {
            var plan = migration.plan(topicFilter());
            hasSourceResponded = true;
            var missing =
                    topicFilter()
                            .firstUnmatched(plan.stream().map(TopicMigrationPlan::name).toList());
            if (missing.isPresent()) {
                throw new CommandFailedException(
                        "there is no topic %s at %s".formatted(missing.get(), from));
            }
            if (plan.isEmpty()) {
                throw new CommandFailedException("there is no topic to copy at " + from);
            }
            printPlan(plan, report);
            uncopiedSchemas(migration, plan)
                    .ifPresent(
                            problem -> {
                                throw new CommandFailedException(problem);
                            });
            var hidden = hiddenParts(migration.sourcePermissions());
            hidden.forEach(report::warn);
            if (isDryRun) {
                schemas.ifPresent(SchemaMigration::plan);
                finishDryRun(plan, report);
                return;
            }
            schemas.ifPresent(SchemaMigration::sync);
            migration.start(plan);
            copy(migration, schemas, report);
            // Once no more records are copied, the source registry has the schemas of all of them.
            migration.stop();
            migration.throwIfFailed();
            schemas.ifPresent(SchemaMigration::finish);
            uncopiedSchemas(migration, migration.topics()).ifPresent(report::addMissing);
            hidden.forEach(report::addMissing);
            cutOver(migration, report);
        }
    }

    /// Describes the problem if the source has schemas, and no option says what to do with them.
    private Optional<String> uncopiedSchemas(
            KafkaMigration migration, List<TopicMigrationPlan> plan) {
        if (registryUrl != null || skipsSchemas) {
            return Optional.empty();
        }
        return migration
                .findSchemas(plan)
                .map(
                        evidence ->
                                "the source uses schemas ("
                                        + evidence
                                        + "), and without them Weir's registry would give their ids"
                                        + " to other schemas: copy them with --schema-registry URL,"
                                        + " or add --skip-schemas if your applications keep their"
                                        + " registry or need none");
    }

    /// Describes what the source may hide from its user, unless an option has selected it by name.
    private List<String> hiddenParts(SourcePermissions permissions) {
        var problem =
                "the source's user may not describe all %1$ss, so the source may hide some: grant"
                        + " Describe on all %1$ss, or name those to copy with --%1$s";
        var hidden = new ArrayList<String>();
        if (topics.isEmpty() && permissions.mayHideTopics()) {
            hidden.add(problem.formatted("topic"));
        }
        if (groups.isEmpty() && permissions.mayHideGroups()) {
            hidden.add(problem.formatted("group"));
        }
        return hidden;
    }

    private void finishDryRun(List<TopicMigrationPlan> plan, MigrationReport report) {
        if (isJsonOutput()) {
            out().println(
                            JsonBuilder.object()
                                    .put("dryRun", true)
                                    .put("plan", plan.stream().map(MigrateCommand::json).toList())
                                    .put("warnings", report.warnings()));
        }
        report.status("dry run: nothing was copied");
    }

    private static JsonBuilder json(TopicMigrationPlan topic) {
        var settings = JsonBuilder.object();
        topic.settings().forEach(settings::put);
        return JsonBuilder.object()
                .put("topic", topic.name())
                .put("partitions", topic.partitions())
                .put("records", topic.records())
                .put("settings", settings)
                .put("action", targetAction(topic));
    }

    private static HostPort broker(String text) {
        try {
            return HostPort.parse(text.strip());
        } catch (IllegalArgumentException e) {
            throw new CommandFailedException(
                    "--from %s: %s, for example kafka-1:9092".formatted(text, e.getMessage()), e);
        }
    }

    private TopicFilter topicFilter() {
        return new TopicFilter(topics, excluded);
    }

    private void printPlan(List<TopicMigrationPlan> plan, MigrationReport report) {
        if (!isJsonOutput()) {
            var table = new TextTable("TOPIC", "PARTITIONS", "RECORDS", "SETTINGS", "ACTION");
            for (var topic : plan) {
                table.add(
                        topic.name(),
                        topic.partitions(),
                        topic.records(),
                        topic.settings().isEmpty() ? "-" : topic.settings(),
                        targetAction(topic));
            }
            table.print(out());
            out().flush();
        }
        plan.forEach(topic -> warnAboutSettings(topic, report));
    }

    private static void warnAboutSettings(TopicMigrationPlan topic, MigrationReport report) {
        if (!topic.omittedValidation().isEmpty()) {
            report.warn(
                    "%s: these settings are copied only with --schema-registry: %s"
                            .formatted(topic.name(), String.join(", ", topic.omittedValidation())));
        }
        if (!topic.unsupportedConfigs().isEmpty()) {
            report.warn(
                    "%s: these settings are not supported by Weir and are not copied: %s"
                            .formatted(
                                    topic.name(), String.join(", ", topic.unsupportedConfigs())));
        }
        if (topic.unsupportedConfigs().contains(TieringConfigKeys.ENABLE.name() + "=true")) {
            report.warn(
                    "%s is tiered in the source, but all its records will be on Weir's disks: to tier it, set remote.storage.url with 'weir cluster config' and run this command again"
                            .formatted(topic.name()));
        } else if (Boolean.parseBoolean(topic.settings().get(TieringConfigKeys.ENABLE.name()))
                && Boolean.parseBoolean(
                        topic.settings().get(TieringConfigKeys.COPY_DISABLE.name()))) {
            report.warn(
                    "%s has remote.log.copy.disable=true, so the records in the source's remote tier will be on Weir's disks: check that they fit"
                            .formatted(topic.name()));
        }
    }

    private static String targetAction(TopicMigrationPlan topic) {
        int more = topic.partitions() - topic.targetPartitions();
        if (topic.isNew()) {
            return "create";
        }
        return more == 0 ? "resume" : "add " + more + " partition(s)";
    }

    /// Monitors the copy and reports progress periodically. Returns only with `--cutover`, once the
    /// copy has caught up and the source is idle.
    private void copy(
            KafkaMigration migration, Optional<SchemaMigration> schemas, MigrationReport report) {
        var progress = new ProgressLine(err());
        long nextReportNs = System.nanoTime() + REPORT_INTERVAL_NS;
        while (!isCutover || !migration.isQuiet() || !syncTopics(migration, progress, report)) {
            migration.throwIfFailed();
            progress.update(() -> state(migration));
            if (System.nanoTime() - nextReportNs > 0) {
                progress.done();
                report.status(state(migration));
                migration.gaps().forEach(report::warn);
                var _ = syncTopics(migration, progress, report);
                schemas.ifPresent(SchemaMigration::syncIfDue);
                nextReportNs = System.nanoTime() + REPORT_INTERVAL_NS;
            }
            LockSupport.parkNanos(POLL_INTERVAL_NS);
        }
        progress.done();
    }

    /// Starts copying the topics and partitions that were added to the source since the last check.
    ///
    /// @return `true` only if the source responded and nothing was added
    private boolean syncTopics(
            KafkaMigration migration, ProgressLine progress, MigrationReport report) {
        var added = migration.copyNewTopics(topicFilter());
        if (added.isPresent() && !added.get().isEmpty()) {
            progress.done();
            printPlan(added.get(), report);
        }
        return added.isPresent() && added.get().isEmpty();
    }

    private static String state(KafkaMigration migration) {
        return "copied %,d MB, %,d records to go"
                        .formatted(migration.copiedBytes() / BYTES_PER_MB, migration.lag())
                + migration.blocker().map(reason -> "; " + reason).orElse("");
    }

    private void cutOver(KafkaMigration migration, MigrationReport report) {
        for (var topic : migration.deletedTopics()) {
            report.warn(
                    topic + " was deleted from the source; the records already copied are kept");
        }
        migration.gaps().forEach(report::warn);
        var copied = migration.copyGroups(new GroupFilter(groups));
        copied.warnings().forEach(report::warn);
        copied.missing().forEach(report::addMissing);
        var verification = skipsVerification ? null : verify(migration, report);
        for (var topic : migration.outdatedTopics(topicFilter())) {
            report.addMissing(
                    topic + " has changed in the source during the cutover: stop its producers");
        }
        int topicCount = migration.topics().size();
        if (isJsonOutput()) {
            out().println(
                            JsonBuilder.object()
                                    .put("complete", report.missing().isEmpty())
                                    .put("topics", topicCount)
                                    .put("groups", copied.groups())
                                    .put("copiedBytes", migration.copiedBytes())
                                    .put(
                                            "equalRecords",
                                            verification == null ? null : verification.equal())
                                    .put(
                                            "removedRecords",
                                            verification == null ? null : verification.removed())
                                    .put("missing", report.missing())
                                    .put("warnings", report.warnings()));
        }
        if (copied.error().isPresent()) {
            throw new CommandFailedException(TextEscaper.controls(copied.error().get()));
        }
        report.requireComplete();
        if (!isJsonOutput()) {
            out().println(
                            "migration complete (topics: %d, groups: %d%s): start your applications with the new address"
                                    .formatted(topicCount, copied.groups(), text(verification)));
        }
    }

    private static PartitionVerifier.Result verify(
            KafkaMigration migration, MigrationReport report) {
        report.status("comparing ...");
        var verification = migration.verify();
        if (verification.unverified() > 0) {
            report.warn(
                    "%,d records of compacted topics exist only in the source or only in Weir; compaction may have removed them, but there are too many to verify that"
                            .formatted(verification.unverified()));
        }
        return verification;
    }

    private static String text(PartitionVerifier.@Nullable Result verification) {
        if (verification == null) {
            return "";
        }
        var equal = ", records compared and equal: %,d".formatted(verification.equal());
        return verification.removed() == 0
                ? equal
                : equal
                        + ", already removed on one side by retention or compaction: %,d"
                                .formatted(verification.removed());
    }
}
