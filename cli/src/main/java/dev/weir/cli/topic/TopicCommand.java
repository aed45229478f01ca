// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import static dev.weir.cli.cluster.reassignment.ReassignmentText.ids;

import dev.weir.api.v1.AlterTopicResponse;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ReplicaUsage;
import dev.weir.api.v1.TopicDescription;
import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.cluster.reassignment.ReassignmentRunner;
import dev.weir.cli.cluster.reassignment.WaitOptions;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.config.ConfigChangeConfirmer;
import dev.weir.cli.config.ConfigFormatter;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.NewTopic;
import dev.weir.client.TopicChange;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.text.TextEscaper;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// The `weir topic` command group, which creates, describes, alters and deletes topics.
@Command(
        name = "topic",
        mixinStandardHelpOptions = true,
        description = "Creates, describes, alters and deletes topics.")
public final class TopicCommand extends Subcommand.Group {

    private final Supplier<Object> resend;

    /// Creates the command group.
    ///
    /// @param resend creates `weir topic resend`, which runs the same service as the web console
    ///   and therefore needs the server's code
    public TopicCommand(Supplier<Object> resend) {
        this.resend = resend;
    }

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("create", Create::new),
                new Subcommand("list", ListTopicsCommand::new),
                new Subcommand("describe", Describe::new),
                new Subcommand("alter", Alter::new),
                new Subcommand("delete", DeleteTopicCommand::new),
                new Subcommand("delete-records", DeleteRecordsCommand::new),
                new Subcommand("salvage", SalvageCommand::new),
                new Subcommand("resend", resend));
    }

    /// `weir topic create`.
    @Command(
            name = "create",
            description = "Creates a topic and returns once the change is committed.",
            footer = {
                "",
                "Examples:",
                "  weir topic create orders --partitions 6",
                "  weir topic create orders --replica-assignment 1:2:3,2:3:4",
                "  weir topic create audit --config durability=fsync --config"
                        + " segment.bytes=64MiB"
            })
    static final class Create extends ClientCommand {
        @Parameters(
                paramLabel = "TOPIC",
                description = "The topic name, consisting of letters, digits, '.', '_' and '-'.")
        private String topic = "";

        @Option(
                names = "--partitions",
                paramLabel = "N",
                converter = UnitConverters.Count.class,
                description = "The number of partitions. Default: the node's num.partitions.")
        private @Nullable Integer partitions;

        @Option(
                names = "--replication-factor",
                paramLabel = "N",
                description =
                        "The number of replicas of each partition. Default: 3, or the number of"
                                + " nodes if there are fewer.")
        private @Nullable Integer replicationFactor;

        @Option(
                names = "--config",
                paramLabel = "KEY=VALUE",
                description = ConfigFormatter.OPTION_HELP)
        private Map<String, String> configs = new LinkedHashMap<>();

        @Option(
                names = "--if-not-exists",
                description =
                        "Succeed if the topic already exists, and leave it unchanged. A warning"
                                + " names each option from which it differs.")
        private boolean ifNotExists;

        @Mixin private ReplicaAssignmentOption assignment = new ReplicaAssignmentOption();

        @Override
        protected void run(WeirClient client) {
            var newTopic =
                    new NewTopic(
                            topic,
                            atLeastOne("--partitions", partitions),
                            atLeastOne("--replication-factor", replicationFactor),
                            configs,
                            assignment.parse());
            try {
                var created = client.admin().createTopic(newTopic, false);
                ConfigFormatter.warnAboutDeviations(configs, err());
                print(this, created.getTopic(), created.getMetadataOffset(), "created");
            } catch (ClientException.Rejected e) {
                if (!ifNotExists || !e.reason().equals(ErrorReasons.TOPIC_EXISTS)) {
                    throw e;
                }
                var existing = client.admin().describeTopic(topic);
                reportExisting(newTopic, existing.getTopic(), existing.getMetadataOffset());
            }
        }

        private void reportExisting(NewTopic wanted, TopicDescription found, long metadataOffset) {
            var differences = TopicDifferences.between(wanted, found);
            if (isJsonOutput()) {
                out().println(json(found, metadataOffset).put("differences", differences));
            } else {
                print(this, found, metadataOffset, "already exists");
            }
            if (!differences.isEmpty()) {
                var warning =
                        "warning: topic %s differs from the options and was left unchanged: %s; 'weir topic alter' changes a topic"
                                .formatted(topic, String.join("; ", differences));
                err().println(TextEscaper.controls(warning));
            }
        }
    }

    /// `weir topic describe`.
    @Command(
            name = "describe",
            description =
                    "Shows a topic's partitions, the disk usage of their replicas, and its"
                            + " configuration.",
            footer = {
                "",
                "Examples:",
                "  weir topic describe orders",
                "  weir topic describe orders --output json"
            })
    static final class Describe extends ClientCommand {
        @Parameters(paramLabel = "TOPIC")
        private String topic = "";

        @Override
        protected String topicName() {
            return topic;
        }

        @Override
        protected void run(WeirClient client) {
            var response = client.admin().describeTopic(topic);
            var description = response.getTopic();
            var usages = client.admin().describeReplicas(topic).getReplicasList();
            if (isJsonOutput()) {
                out().println(
                                json(description, response.getMetadataOffset())
                                        .put(
                                                "replicas",
                                                usages.stream().map(Describe::usage).toList()));
                return;
            }
            print(this, description, response.getMetadataOffset(), "exists");
            table(description, out());
            out().println("PARTITION  NODE           BYTES     BYTES/S  LAST WRITE");
            for (var usage : usages) {
                out().printf(
                                "%9d  %4d  %14d  %10d  %s%n",
                                usage.getPartition(),
                                usage.getNodeId(),
                                usage.getSizeBytes(),
                                usage.getBytesPerSecond(),
                                usage.hasLastWriteMs()
                                        ? Instant.ofEpochMilli(usage.getLastWriteMs())
                                        : "-");
            }
            TierTable.print(description, usages, out());
            configs(description, out());
        }

        private static JsonBuilder usage(ReplicaUsage usage) {
            return JsonBuilder.object()
                    .put("partition", usage.getPartition())
                    .put("node", usage.getNodeId())
                    .put("bytes", usage.getSizeBytes())
                    .put("bytesPerSecond", usage.getBytesPerSecond())
                    .put("lastWriteMs", usage.hasLastWriteMs() ? usage.getLastWriteMs() : null)
                    .put(
                            "uploadBacklogBytes",
                            usage.hasUploadBacklogBytes() ? usage.getUploadBacklogBytes() : null);
        }

        private static void table(TopicDescription topic, PrintWriter out) {
            out.println(
                    "PARTITION  LEADER  EPOCH  REPLICAS  ISR    ELR    LOG START  HIGH WATERMARK");
            for (var partition : topic.getPartitionsList()) {
                out.printf(
                        "%9d  %6s  %5d  %8s  %-5s  %-5s  %9s  %14s%n",
                        partition.getPartition(),
                        partition.hasLeader() ? partition.getLeader() : "none",
                        partition.getLeaderEpoch(),
                        ids(partition.getReplicasList()),
                        ids(partition.getIsrList()),
                        partition.getElrList().isEmpty() ? "-" : ids(partition.getElrList()),
                        number(AdminResults.logStartOffset(partition)),
                        number(AdminResults.highWatermark(partition)));
            }
            for (var partition : topic.getPartitionsList()) {
                if (AdminResults.isReassigning(partition)) {
                    out.printf(
                            "partition %d is being reassigned from %s to %s%n",
                            partition.getPartition(),
                            ids(
                                    partition
                                            .getReplicasList()
                                            .subList(0, AdminResults.replicationFactor(partition))),
                            ids(partition.getTargetReplicasList()));
                }
                OfflinePartitionAdvice.of(partition).ifPresent(out::println);
            }
            OfflinePartitionAdvice.ifRunning(topic.getName(), topic.getPartitionsList())
                    .ifPresent(out::println);
        }

        private static void configs(TopicDescription topic, PrintWriter out) {
            for (var config : topic.getConfigsList()) {
                out.printf(
                        "%s=%s (%s)%n",
                        config.getName(),
                        ConfigUnit.describe(config.getName(), config.getValue()),
                        ConfigFormatter.sourceAndNote(config));
            }
        }
    }

    /// `weir topic alter`.
    @Command(
            name = "alter",
            description =
                    "Atomically adds partitions and sets or removes configuration keys, or changes"
                            + " the replication factor.",
            footer = {
                "",
                "Exit codes:",
                "  0  changed; with --replication-factor: started, or with --wait complete",
                "  1  refused, not confirmed, no response, or --wait did not see the completion",
                "  2  invalid arguments",
                "",
                "Examples:",
                "  weir topic alter orders --partitions 12",
                "  weir topic alter orders --replication-factor 3 --wait",
                "  weir topic alter orders --config retention.ms=3d --dry-run",
                "  weir topic alter orders --config durability=replicated --remove-config"
                        + " segment.bytes"
            })
    static final class Alter extends ClientCommand {
        @Parameters(paramLabel = "TOPIC")
        private String topic = "";

        @Override
        protected String topicName() {
            return topic;
        }

        @Override
        protected String missingTopicHint(String name) {
            return TOPIC_LIST_HINT;
        }

        @Option(
                names = "--partitions",
                paramLabel = "N",
                converter = UnitConverters.Count.class,
                description =
                        "The new total number of partitions. It cannot be reduced, and keys map to"
                                + " other partitions afterwards. On a terminal, the command asks"
                                + " first.")
        private @Nullable Integer partitions;

        @Option(
                names = "--allow-key-remapping",
                description =
                        "Add partitions even if the topic is compacted and has records. A new value"
                                + " or a tombstone then no longer replaces the earlier value of a"
                                + " key that maps to another partition.")
        private boolean allowsKeyRemapping;

        @Option(
                names = "--config",
                paramLabel = "KEY=VALUE",
                description = ConfigFormatter.OPTION_HELP)
        private Map<String, String> configs = new LinkedHashMap<>();

        @Option(
                names = "--remove-config",
                paramLabel = "KEY",
                description = "Remove the topic's override, so that the cluster default applies.")
        private List<String> removed = List.of();

        @Option(
                names = "--replication-factor",
                paramLabel = "N",
                description =
                        "The new number of replicas of each partition. This starts a reassignment,"
                                + " and cannot be combined with other changes.")
        private @Nullable Integer replicationFactor;

        @Mixin private ReplicaAssignmentOption assignment = new ReplicaAssignmentOption();
        @Mixin private ConfirmationOptions confirmation = new ConfirmationOptions();
        @Mixin private WaitOptions wait = new WaitOptions();

        @Override
        protected void run(WeirClient client) throws InterruptedException {
            var replicas = assignment.parse();
            if (!replicas.isEmpty() && partitions == null) {
                throw new CommandFailedException(
                        "--replica-assignment places only new partitions: add --partitions, or use"
                                + " 'weir cluster reassign' for existing ones");
            }
            boolean hasChanges = partitions != null || !configs.isEmpty() || !removed.isEmpty();
            if (replicationFactor != null) {
                if (hasChanges) {
                    throw new CommandFailedException(
                            "--replication-factor cannot be combined with other changes: run two"
                                    + " commands");
                }
                changeReplicationFactor(
                        client.admin(), atLeastOne("--replication-factor", replicationFactor));
                return;
            }
            if (!hasChanges) {
                throw new CommandFailedException(
                        "nothing to change: specify --partitions, --replication-factor, --config or"
                                + " --remove-config");
            }
            var change =
                    new TopicChange(
                            atLeastOne("--partitions", partitions),
                            configs,
                            removed,
                            replicas,
                            allowsKeyRemapping);
            new ConfigChangeConfirmer<>(
                            this,
                            confirmation,
                            mode -> client.admin().alterTopic(topic, change, mode),
                            AlterTopicResponse::getDeletionPlan,
                            preview -> irreversibleEffects(change, preview))
                    .run(
                            preview ->
                                    mode ->
                                            client.admin()
                                                    .alterTopic(preview.getTopic(), change, mode))
                    .ifPresent(this::report);
        }

        private List<String> irreversibleEffects(TopicChange change, AlterTopicResponse preview) {
            int current = preview.getTopic().getPartitionsCount();
            if (change.partitions() <= current) {
                return List.of();
            }
            var effects = new ArrayList<String>();
            effects.add(
                    "topic %s grows from %d to %d partitions, and partitions cannot be removed"
                            .formatted(topic, current, change.partitions()));
            effects.addAll(preview.getWarningsList());
            return effects;
        }

        private void changeReplicationFactor(Admin admin, int factor) throws InterruptedException {
            new ReassignmentRunner(this, admin, wait)
                    .run(
                            validateOnly ->
                                    admin.reassignments()
                                            .changeReplicationFactor(topic, factor, validateOnly)
                                            .getPlan(),
                            confirmation.isDryRun(),
                            ReassignmentRunner.Scope.ofTopic(topic),
                            "nothing to change: the partitions have %d replica(s), or are being reassigned to that many"
                                    .formatted(factor));
        }

        private void report(AlterTopicResponse altered) {
            ConfigFormatter.warnAboutDeviations(configs, err());
            altered.getWarningsList().forEach(warning -> err().println("warning: " + warning));
            if (isJsonOutput()) {
                out().println(
                                json(altered.getTopic(), altered.getMetadataOffset())
                                        .put(
                                                "deletionPlan",
                                                ConfigChangeConfirmer.json(
                                                        altered.getDeletionPlan()))
                                        .put("warnings", altered.getWarningsList()));
            } else {
                print(this, altered.getTopic(), altered.getMetadataOffset(), "altered");
            }
        }
    }

    /// Validates an optional count and returns it, or 0 if the option was not given.
    private static int atLeastOne(String option, @Nullable Integer number) {
        if (number != null && number < 1) {
            throw new CommandFailedException(option + " " + number + ": use 1 or more");
        }
        return number == null ? 0 : number;
    }

    private static void print(
            ClientCommand command, TopicDescription topic, long metadataOffset, String verb) {
        if (command.isJsonOutput()) {
            command.out().println(json(topic, metadataOffset));
            return;
        }
        var replicas =
                topic.getPartitionsList().isEmpty()
                        ? 0
                        : AdminResults.replicationFactor(topic.getPartitions(0));
        command.out()
                .printf(
                        "topic %s %s: id %s, %d partition(s), replication factor %d%n",
                        topic.getName(),
                        verb,
                        AdminResults.hex(topic.getId()),
                        topic.getPartitionsCount(),
                        replicas);
    }

    private static JsonBuilder json(TopicDescription topic, long metadataOffset) {
        return JsonBuilder.object()
                .put("topic", topic.getName())
                .put("topicId", AdminResults.hex(topic.getId()))
                .put(
                        "partitions",
                        topic.getPartitionsList().stream().map(TopicCommand::json).toList())
                .put("configs", ConfigFormatter.json(topic.getConfigsList()))
                .put("metadataOffset", metadataOffset);
    }

    private static JsonBuilder json(PartitionDescription partition) {
        return JsonBuilder.object()
                .put("partition", partition.getPartition())
                .put("leader", partition.hasLeader() ? partition.getLeader() : null)
                .put("leaderEpoch", partition.getLeaderEpoch())
                .put("replicas", partition.getReplicasList())
                .put("replicationFactor", AdminResults.replicationFactor(partition))
                .put("targetReplicas", partition.getTargetReplicasList())
                .put("isr", partition.getIsrList())
                .put("elr", partition.getElrList())
                .put("recovering", partition.getRecoveringList())
                .put("remoteLog", TierTable.json(partition))
                .put("highWatermark", orNull(AdminResults.highWatermark(partition)))
                .put("logStartOffset", orNull(AdminResults.logStartOffset(partition)));
    }

    private static @Nullable Long orNull(OptionalLong number) {
        return number.isPresent() ? number.getAsLong() : null;
    }

    private static String number(OptionalLong number) {
        return number.isPresent() ? String.valueOf(number.getAsLong()) : "-";
    }
}
