// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import dev.weir.api.v1.ListReassignmentsResponse;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.cli.output.TextTable;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.text.DisplayText;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.LinkedHashMap;
import java.util.List;

/// The `weir cluster reassignments` command, which lists, awaits and cancels reassignments.
@Command(
        name = "reassignments",
        description = {
            "Shows the unfinished reassignments with their progress and what each one waits for,"
                    + " and the nodes that are joining or leaving.",
            "A cancelled partition returns to its original replicas. This is refused if none of"
                    + " them is live and in sync."
        },
        footer = {
            "",
            "Exit codes:",
            "  0  shown or cancelled; with --wait: no reassignment is left, and no",
            "     joining node awaits the automatic balance",
            "  1  a reassignment was not cancelled, no response, or --wait timed out",
            "  2  invalid arguments",
            "",
            "Examples:",
            "  weir cluster reassignments",
            "  weir cluster reassignments --wait --timeout 1h",
            "  weir cluster reassignments --cancel orders --partition 0",
            "  weir cluster reassignments --cancel-all --dry-run"
        })
public final class ReassignmentsCommand extends ClientCommand {
    @Option(
            names = "--cancel",
            paramLabel = "TOPIC",
            description = "Cancel the reassignments of a topic.")
    private @Nullable String topic;

    @Option(
            names = "--partition",
            paramLabel = "N",
            split = ",",
            description = "Limit --cancel to this partition. May be repeated.")
    private List<Integer> partitions = List.of();

    @Option(names = "--cancel-all", description = "Cancel all reassignments that can be cancelled.")
    private boolean cancelsAll;

    @Option(
            names = "--dry-run",
            description = "Show the reassignments that the cancel applies to, and change nothing.")
    private boolean isDryRun;

    @Mixin private WaitOptions wait = new WaitOptions();

    @Override
    protected void run(WeirClient client) throws InterruptedException {
        if (topic != null && cancelsAll) {
            throw new CommandFailedException(
                    "--cancel and --cancel-all are mutually exclusive: omit one");
        }
        if (topic == null && !partitions.isEmpty()) {
            throw new CommandFailedException("--partition needs a topic: add --cancel TOPIC");
        }
        var admin = client.admin();
        if (topic != null || cancelsAll) {
            cancel(admin);
            return;
        }
        if (wait.isWaiting()) {
            new ReassignmentRunner(this, admin, wait).awaitAll();
        }
        print(admin.reassignments().list());
    }

    private void cancel(Admin admin) throws InterruptedException {
        var selected = new LinkedHashMap<TopicPartition, List<Integer>>();
        if (topic != null) {
            selectReassigning(admin, topic)
                    .forEach(partition -> selected.put(partition, List.of()));
        }
        var scope = new ReassignmentRunner.Scope(topic == null ? "" : topic, selected);
        if (isDryRun) {
            var list = admin.reassignments().list(scope.topic());
            print(
                    list.toBuilder()
                            .clearReassignments()
                            .addAllReassignments(
                                    list.getReassignmentsList().stream()
                                            .filter(scope::includes)
                                            .toList())
                            .build());
            err().println("dry run: nothing was changed");
            return;
        }
        var response =
                cancelsAll
                        ? admin.reassignments().cancelAll()
                        : admin.reassignments().cancel(selected.keySet());
        response.getWarningsList().forEach(warning -> err().println("warning: " + warning));
        if (wait.isWaiting() && response.getSkippedPartitions() == 0) {
            new ReassignmentRunner(this, admin, wait).await(scope);
        }
        out().println(
                        isJsonOutput()
                                ? ProtoJsonConverter.of(response)
                                : "cancelled the reassignment of "
                                        + DisplayText.partitions(
                                                response.getCancelledPartitions()));
        if (response.getSkippedPartitions() > 0) {
            throw new CommandFailedException(
                    "some reassignments were not cancelled: 'weir cluster reassignments' lists"
                            + " them");
        }
    }

    /// Returns the partitions that `--partition` names, or else those that are being reassigned.
    private List<TopicPartition> selectReassigning(Admin admin, String name) {
        if (!partitions.isEmpty()) {
            return ReassignCommand.select(admin, name, partitions);
        }
        var reassigning =
                admin.describeTopic(name).getTopic().getPartitionsList().stream()
                        .filter(AdminResults::isReassigning)
                        .map(partition -> new TopicPartition(name, partition.getPartition()))
                        .toList();
        if (reassigning.isEmpty()) {
            throw new CommandFailedException(
                    "topic %s is not being reassigned: 'weir cluster reassignments' lists the reassignments"
                            .formatted(name));
        }
        return reassigning;
    }

    private void print(ListReassignmentsResponse list) {
        if (isJsonOutput()) {
            out().println(ProtoJsonConverter.of(list));
            return;
        }
        if (list.getProgress().getTotalPartitions() == 0) {
            out().println("no reassignments in progress");
        } else {
            var table =
                    new TextTable(
                            "TOPIC",
                            "PARTITION",
                            "REPLICAS",
                            "TARGET",
                            "STATE",
                            "COPIED",
                            "WAITING FOR");
            for (var each : list.getReassignmentsList()) {
                table.add(
                        each.getTopic(),
                        each.getPartition(),
                        ReassignmentText.ids(each.getOriginalReplicasList()),
                        ReassignmentText.ids(each.getTargetReplicasList()),
                        ReassignmentText.state(each.getState()),
                        ReassignmentText.bytes(each.getCopiedBytes())
                                + " of "
                                + ReassignmentText.bytes(each.getTotalBytes()),
                        each.getWaitingFor());
            }
            table.print(out());
            long throttle = list.getThrottleBytesPerSecond();
            var limit =
                    throttle > 0 && throttle < Long.MAX_VALUE
                            ? "; throttle "
                                    + ConfigUnit.BYTES_PER_SECOND.format(throttle)
                                    + "/s per node"
                            : "";
            out().println(ReassignmentText.progress(list.getProgress()) + limit);
        }
        for (var node : list.getNodesList()) {
            out().printf(
                            "node %d is %s, with %d replica(s)%n",
                            node.getNodeId(),
                            ReassignmentText.membership(node.getMembership()),
                            node.getReplicas());
        }
    }

    @Override
    protected @Nullable String topicName() {
        return topic;
    }

    @Override
    protected String missingTopicHint(String name) {
        return TOPIC_LIST_HINT;
    }
}
