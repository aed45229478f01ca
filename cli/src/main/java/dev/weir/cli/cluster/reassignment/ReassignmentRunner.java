// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.ListReassignmentsResponse;
import dev.weir.api.v1.Membership;
import dev.weir.api.v1.NodeMembership;
import dev.weir.api.v1.Reassignment;
import dev.weir.api.v1.ReassignmentPlan;
import dev.weir.api.v1.ReassignmentState;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProgressLine;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.Admin;
import dev.weir.client.ConfigResource;
import dev.weir.client.TopicPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.text.DisplayText;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;

/// The steps that are common to the reassignment commands: printing the plan, waiting, and
/// reporting the result.
public record ReassignmentRunner(ClientCommand command, Admin admin, WaitOptions options) {

    /// The exit codes of these commands, for `--help`.
    static final String EXIT_CODES =
            "%nExit codes:%n"
                    + "  0  the plan was shown or started; with --wait: it is complete%n"
                    + "  1  refused or no response; with --wait: timed out, cancelled or replaced%n"
                    + "  2  invalid arguments%n";

    /// The reassignments to wait for.
    ///
    /// @param topic empty for all topics
    /// @param targets the requested replicas of the selected partitions; empty selects all
    ///   partitions
    public record Scope(String topic, Map<TopicPartition, List<Integer>> targets) {
        public static Scope ofTopic(String topic) {
            return new Scope(topic, Map.of());
        }

        boolean includes(Reassignment reassignment) {
            return targets.isEmpty()
                    || targets.containsKey(
                            new TopicPartition(
                                    reassignment.getTopic(), reassignment.getPartition()));
        }
    }

    /// Submits a change, prints its plan and waits for it if requested.
    ///
    /// @param change sends the request; its argument is whether to only validate it
    /// @param unchanged the message for a plan without partitions
    public void run(
            Function<Boolean, ReassignmentPlan> change,
            boolean isDryRun,
            Scope scope,
            String unchanged)
            throws InterruptedException {
        boolean isWaiting = options.isWaiting() && !isDryRun;
        if (isWaiting) {
            admin.discoverCluster();
        }
        var plan = change.apply(isDryRun);
        ReassignmentPlanPrinter.print(plan, command);
        if (plan.getTotalPartitions() == 0) {
            println(unchanged);
        }
        if (isDryRun) {
            command.err().println("dry run: nothing was changed");
        } else if (isWaiting) {
            await(scope);
            requireReached(plan, scope);
            println("reassignment complete");
        } else if (plan.getTotalPartitions() > 0) {
            println("started; 'weir cluster reassignments' shows the progress");
        }
        if (command.isJsonOutput()) {
            command.out()
                    .println(
                            JsonBuilder.object()
                                    .put("dryRun", isDryRun)
                                    .put("complete", isWaiting)
                                    .put("plan", ProtoJsonConverter.of(plan)));
        }
    }

    /// Waits until no reassignment in the scope is left.
    void await(Scope scope) throws InterruptedException {
        await(list -> evaluate(list, scope), scope.topic());
    }

    /// Waits until no reassignment is left, and no automatic balance is about to start.
    void awaitAll() throws InterruptedException {
        var announced = new HashSet<Integer>();
        await(
                list -> {
                    var poll = evaluate(list, Scope.ofTopic(""));
                    return poll instanceof ProgressPoller.Poll.Complete
                            ? evaluateJoining(list, announced)
                            : poll;
                },
                "");
    }

    private ProgressPoller.Poll evaluateJoining(
            ListReassignmentsResponse list, Set<Integer> announced) {
        var joining =
                list.getNodesList().stream()
                        .filter(node -> node.getMembership() == Membership.MEMBERSHIP_JOINING)
                        .map(NodeMembership::getNodeId)
                        .toList();
        if (joining.isEmpty() || !isBalanceOnJoinEnabled()) {
            return new ProgressPoller.Poll.Complete();
        }
        var live =
                admin.describeCluster().getBrokersList().stream()
                        .filter(broker -> !broker.getFenced())
                        .map(BrokerDescription::getNodeId)
                        .filter(joining::contains)
                        .toList();
        if (live.isEmpty()) {
            return new ProgressPoller.Poll.Complete();
        }
        var text =
                "waiting for the automatic balance for %s, which starts once all partitions are fully replicated"
                        .formatted(DisplayText.nodes(live));
        if (announced.addAll(live)) {
            command.err().println(ProgressLine.clear() + text);
            command.err().flush();
        }
        return new ProgressPoller.Poll.Pending(text, false);
    }

    private boolean isBalanceOnJoinEnabled() {
        var key = ConfigKeys.REPLICA_BALANCE_ON_JOIN_ENABLE.name();
        return admin.describeConfigs(new ConfigResource.Cluster()).getConfigsList().stream()
                .noneMatch(
                        each ->
                                each.getName().equals(key)
                                        && !Boolean.parseBoolean(each.getValue()));
    }

    private void await(
            Function<ListReassignmentsResponse, ProgressPoller.Poll> evaluator, String topic)
            throws InterruptedException {
        command.out().flush();
        var poller = new ProgressPoller(admin, command.err(), options.timeoutS());
        poller.await(
                () -> {
                    var list = admin.reassignments().list(topic);
                    return poller.isCurrent(list.getMetadataOffset())
                            ? evaluator.apply(list)
                            : ProgressPoller.stale();
                },
                "the reassignment continues, and 'weir cluster reassignments' shows its progress");
    }

    private static ProgressPoller.Poll evaluate(ListReassignmentsResponse list, Scope scope) {
        var left = list.getReassignmentsList().stream().filter(scope::includes).toList();
        if (left.isEmpty()
                && list.getReassignmentsCount() == list.getProgress().getTotalPartitions()) {
            return new ProgressPoller.Poll.Complete();
        }
        var blocked =
                left.stream()
                        .filter(
                                each ->
                                        each.getState()
                                                == ReassignmentState.REASSIGNMENT_STATE_BLOCKED)
                        .findFirst();
        var progress = ReassignmentText.progress(list.getProgress());
        var obstacle = blocked.map(ReassignmentRunner::describeBlocked).orElse("");
        return new ProgressPoller.Poll.Pending(progress + obstacle, blocked.isPresent());
    }

    private static String describeBlocked(Reassignment blocked) {
        return "; %s-%d waits for %s"
                .formatted(blocked.getTopic(), blocked.getPartition(), blocked.getWaitingFor());
    }

    /// A reassignment also leaves the list when another client cancels or replaces it.
    private void requireReached(ReassignmentPlan plan, Scope scope) {
        var expected = new HashMap<>(scope.targets());
        for (var planned : plan.getPartitionsList()) {
            expected.put(
                    new TopicPartition(planned.getTopic(), planned.getPartition()),
                    planned.getTargetReplicasList());
        }
        for (var topic : admin.metadata(OptionalLong.empty()).getImage().getTopicsList()) {
            for (var partition : topic.getPartitionsList()) {
                var target =
                        expected.get(new TopicPartition(topic.getName(), partition.getPartition()));
                if (target != null && !target.equals(partition.getReplicasList())) {
                    throw new CommandFailedException(
                            "the reassignment of %s-%d to %s was cancelled or replaced, and its replicas are %s: 'weir cluster history' shows by whom"
                                    .formatted(
                                            topic.getName(),
                                            partition.getPartition(),
                                            ReassignmentText.ids(target),
                                            ReassignmentText.ids(partition.getReplicasList())));
                }
            }
        }
    }

    private void println(String text) {
        if (!command.isJsonOutput()) {
            command.out().println(text);
        }
    }
}
