// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.AcknowledgeLossRequest;
import dev.weir.api.v1.HealthStatus;
import dev.weir.api.v1.ListLossesRequest;
import dev.weir.api.v1.ListLossesResponse;
import dev.weir.api.v1.SkippedRecords;
import dev.weir.api.v1.TopicRef;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.cli.output.TextTable;
import dev.weir.client.Admin;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.List;
import java.util.Set;

/// The `weir cluster acknowledge-loss` command. After an event that may have lost records, such as
/// an unclean election, the cluster's health reports a problem until an operator acknowledges it.
/// This command lists and acknowledges those events.
@Command(
        name = "acknowledge-loss",
        description = {
            "Lists the possible losses of records, and acknowledges them after a confirmation. A"
                    + " loss is possible if a leader was elected without proof that it had all"
                    + " committed records, or if the metadata quorum was recovered. The cluster's"
                    + " health is degraded until each is acknowledged.",
            "Also lists the records that retention or a deletion removed before a consumer group"
                + " had committed them. Health reports those until they are acknowledged, or the"
                + " group is reset or deleted.",
            "After an election or a recovery, first restart the Kafka share consumers that ran"
                + " before the loss. Until it is acknowledged, such consumers wait, so that they"
                + " cannot accept a new record in place of a lost one.",
            "The command changes no records, and acknowledges only the losses that it lists. A"
                    + " later loss is reported again."
        },
        footer = {
            "",
            "Exit codes:",
            "  0  the selected losses are acknowledged, there are none, or --dry-run",
            "  1  not confirmed, or a selected loss remains",
            "  2  invalid arguments",
            "",
            "Examples:",
            "  weir cluster acknowledge-loss --dry-run",
            "  weir cluster acknowledge-loss --topic orders --partition 0 --epoch 7 --yes",
            "  weir cluster acknowledge-loss --group billing --yes",
            "  weir cluster acknowledge-loss --quorum-recovery"
        })
final class AcknowledgeLossCommand extends ClientCommand {

    /// The limit of `ExplainClusterResponse.skipped_records`.
    private static final int MAX_SKIPS = 4_000;

    /// The health findings with which the report of a group or partition may be missing.
    private static final Set<String> INCOMPLETE_REPORTS =
            Set.of(
                    "REPORT_INCOMPLETE",
                    "NODE_UNREACHABLE",
                    "PARTITIONS_OFFLINE",
                    "COORDINATOR_STATE_TOO_LARGE");

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "Select only this topic. Default: all topics and the quorum recovery.")
    private @Nullable String topic;

    @Option(
            names = "--partition",
            paramLabel = "P",
            split = ",",
            description = "Select only these partitions of the topic. Default: all.")
    private List<Integer> partitions = List.of();

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description = "Select only the records that this consumer group has missed.")
    private @Nullable String group;

    @Option(names = "--quorum-recovery", description = "Select only the quorum recovery.")
    private boolean isRecoveryOnly;

    @Option(
            names = "--epoch",
            paramLabel = "EPOCH",
            description =
                    "Change nothing unless every selected loss has this epoch, so that --yes cannot"
                        + " acknowledge a later one. Selects no records that groups have missed.")
    private @Nullable Long epoch;

    @Option(names = "--dry-run", description = "List the losses, and change nothing.")
    private boolean isDryRun;

    @Option(
            names = "--yes",
            description =
                    "Acknowledge without asking. Without a terminal, the command fails unless this"
                            + " is given.")
    private boolean isConfirmed;

    @Override
    protected @Nullable String topicName() {
        return topic;
    }

    @Override
    protected void run(WeirClient client) {
        var losses = select(client.admin());
        var skips = selectSkips(client.admin());
        print(losses, skips);
        int unlisted = losses.getTotalPartitions() - losses.getPartitionsCount();
        boolean hasListed = hasListed(losses) || !skips.isEmpty();
        if (isDryRun) {
            err().println("dry run: nothing was acknowledged");
            return;
        }
        if (hasListed) {
            requireEpoch(losses);
            if (!isConfirmed) {
                ConfirmationOptions.prompt(this, "health would no longer report these losses");
            }
            acknowledge(client.admin(), losses, skips);
        }
        if (unlisted > 0) {
            throw new CommandFailedException(
                    "%d partition(s) remain: run the command again, as a user who may describe their topics"
                            .formatted(unlisted));
        }
    }

    private static boolean hasListed(ListLossesResponse losses) {
        return losses.getPartitionsCount() > 0 || losses.getRecoveryEpoch() > 0;
    }

    private List<SkippedRecords> selectSkips(Admin admin) {
        if (isRecoveryOnly || epoch != null) {
            return List.of();
        }
        var health = admin.explainCluster();
        if (health.getStatus() == HealthStatus.HEALTH_STATUS_UNKNOWN
                || health.getFindingsList().stream()
                        .anyMatch(finding -> INCOMPLETE_REPORTS.contains(finding.getCode()))) {
            err().println(
                            "warning: some groups may not be listed, because nodes or partitions"
                                    + " are unavailable; see 'weir cluster health'");
        } else if (health.getSkippedRecordsCount() >= MAX_SKIPS) {
            err().printf(
                            "warning: only the first %d partitions with missed records are"
                                    + " considered; acknowledge them, and run the command again%n",
                            MAX_SKIPS);
        }
        return health.getSkippedRecordsList().stream()
                .filter(each -> group == null || each.getGroup().equals(group))
                .filter(each -> topic == null || each.getTopic().equals(topic))
                .filter(each -> partitions.isEmpty() || partitions.contains(each.getPartition()))
                .toList();
    }

    private ListLossesResponse select(Admin admin) {
        if (topic == null && !partitions.isEmpty()) {
            throw new CommandFailedException("--partition requires --topic");
        }
        if (topic != null && isRecoveryOnly) {
            throw new CommandFailedException(
                    "--topic and --quorum-recovery are mutually exclusive: omit one");
        }
        if (group != null && (isRecoveryOnly || epoch != null)) {
            throw new CommandFailedException(
                    "--group excludes --quorum-recovery and --epoch: omit one");
        }
        if (group != null) {
            return ListLossesResponse.getDefaultInstance();
        }
        var request = ListLossesRequest.newBuilder().addAllPartitions(partitions);
        if (topic != null) {
            request.getTopicBuilder().setName(topic);
            return admin.listLosses(request.build()).toBuilder().clearRecoveryEpoch().build();
        }
        var all = admin.listLosses(request.build());
        return isRecoveryOnly
                ? all.toBuilder().clearPartitions().clearTotalPartitions().build()
                : all;
    }

    private void requireEpoch(ListLossesResponse losses) {
        if (epoch == null) {
            return;
        }
        long expected = epoch;
        if ((losses.getRecoveryEpoch() > 0 && losses.getRecoveryEpoch() != expected)
                || losses.getPartitionsList().stream()
                        .anyMatch(loss -> loss.getUncleanEpoch() != expected)) {
            throw new CommandFailedException(
                    "a selected loss has another epoch than %d, so nothing was changed: review it first"
                            .formatted(expected));
        }
    }

    private void acknowledge(Admin admin, ListLossesResponse losses, List<SkippedRecords> skips) {
        var request =
                AcknowledgeLossRequest.newBuilder().setRecoveryEpoch(losses.getRecoveryEpoch());
        for (var loss : losses.getPartitionsList()) {
            request.addPartitionsBuilder()
                    .setTopic(TopicRef.newBuilder().setId(loss.getTopicId()))
                    .setPartition(loss.getPartition())
                    .setUncleanEpoch(loss.getUncleanEpoch());
        }
        for (var skip : skips) {
            request.addSkippedBuilder()
                    .setGroup(skip.getGroup())
                    .setTopic(TopicRef.newBuilder().setId(skip.getTopicId()))
                    .setPartition(skip.getPartition())
                    .setEndOffset(skip.getEndOffset());
        }
        int remaining = admin.acknowledgeLoss(request.build()).getRemainingCount();
        if (!skips.isEmpty()) {
            err().printf(
                            "acknowledged the missed records of %d group(s)%n",
                            skips.stream().map(SkippedRecords::getGroup).distinct().count());
        }
        if (!hasListed(losses)) {
            return;
        }
        err().printf(
                        "acknowledged the possible loss in %d partition(s)%s%n",
                        losses.getPartitionsCount() - remaining,
                        losses.getRecoveryEpoch() > 0 ? " and in the quorum recovery" : "");
        if (remaining > 0) {
            throw new CommandFailedException(
                    "%d partition(s) may have lost records again since they were listed: run the command again"
                            .formatted(remaining));
        }
    }

    private void print(ListLossesResponse losses, List<SkippedRecords> skips) {
        if (isJsonOutput()) {
            out().println(
                            JsonBuilder.object()
                                    .put("dryRun", isDryRun || !isConfirmed)
                                    .put(
                                            "partitions",
                                            losses.getPartitionsList().stream()
                                                    .map(ProtoJsonConverter::of)
                                                    .toList())
                                    .put("totalPartitions", losses.getTotalPartitions())
                                    .put("recoveryEpoch", losses.getRecoveryEpoch())
                                    .put(
                                            "skippedRecords",
                                            skips.stream().map(ProtoJsonConverter::of).toList()));
            return;
        }
        if (losses.getRecoveryEpoch() > 0) {
            out().printf("quorum recovery with epoch %d%n", losses.getRecoveryEpoch());
        } else if (losses.getTotalPartitions() == 0 && skips.isEmpty()) {
            out().println("no unacknowledged loss");
        }
        if (losses.getPartitionsCount() > 0) {
            var table = new TextTable("TOPIC", "PARTITION", "EPOCH");
            for (var loss : losses.getPartitionsList()) {
                table.add(loss.getTopic(), loss.getPartition(), loss.getUncleanEpoch());
            }
            table.print(out());
        }
        if (losses.getTotalPartitions() > losses.getPartitionsCount()) {
            out().printf(
                            "%d partition(s) are not listed%n",
                            losses.getTotalPartitions() - losses.getPartitionsCount());
        }
        if (!skips.isEmpty()) {
            var table = new TextTable("GROUP", "TOPIC", "PARTITION", "FIRST", "LAST", "MISSED");
            for (var skip : skips) {
                table.add(
                        skip.getGroup(),
                        skip.getTopic(),
                        skip.getPartition(),
                        skip.getStartOffset(),
                        skip.getEndOffset() - 1,
                        skip.getRecords());
            }
            table.print(out());
        }
    }
}
