// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.VoterChange;
import dev.weir.api.v1.VoterChangeStep;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.Admin;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// The `weir cluster` subcommands that change the voters of the metadata quorum, given their node
/// ids: `voters` and `replace-voter`.
final class VoterCommands {
    private VoterCommands() {}

    /// The options and output that both commands share.
    abstract static class Change extends ClientCommand {
        @Option(
                names = "--dry-run",
                description = "Check the change and show its steps without making it.")
        private boolean isDryRun;

        /// Checks and plans the change.
        abstract VoterChange plan(Admin admin);

        /// Commits the next step.
        abstract VoterChange step(Admin admin);

        @Override
        protected final void run(WeirClient client) {
            var plan = plan(client.admin());
            plan.getWarningsList().forEach(warning -> err().println("warning: " + warning));
            err().flush();
            var steps = new ArrayList<VoterChangeStep>();
            if (isDryRun) {
                plan.getStepsList().forEach(step -> report(steps, step, plan.getStepsCount()));
            } else {
                for (int remaining = plan.getStepsCount(); remaining > 0; ) {
                    var pending = step(client.admin()).getStepsList();
                    if (!pending.isEmpty()) {
                        report(steps, pending.getFirst(), steps.size() + pending.size());
                    }
                    remaining = pending.size() - 1;
                }
            }
            printResult(plan, steps);
        }

        private void report(List<VoterChangeStep> reported, VoterChangeStep step, int total) {
            reported.add(step);
            if (!isJsonOutput()) {
                out().printf(
                                "step %d of %d: %s; voters %s%n",
                                reported.size(), total, actions(step), ids(step.getVotersList()));
                out().flush();
            }
        }

        private String actions(VoterChangeStep step) {
            var actions = new ArrayList<String>();
            for (int nodeId : step.getAddedList()) {
                actions.add(
                        step.getRemovedList().contains(nodeId)
                                ? (isDryRun ? "replace" : "replaced")
                                        + " the directory of node "
                                        + nodeId
                                : (isDryRun ? "add" : "added") + " node " + nodeId);
            }
            step.getRemovedList().stream()
                    .filter(nodeId -> !step.getAddedList().contains(nodeId))
                    .forEach(
                            nodeId ->
                                    actions.add(
                                            (isDryRun ? "remove" : "removed") + " node " + nodeId));
            return String.join(", ", actions);
        }

        private void printResult(VoterChange plan, List<VoterChangeStep> steps) {
            var voters =
                    plan.getStepsList().isEmpty()
                            ? plan.getPreviousVotersList()
                            : plan.getStepsList().getLast().getVotersList();
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("dryRun", isDryRun)
                                        .put("previousVoters", plan.getPreviousVotersList())
                                        .put("voters", voters)
                                        .put("steps", steps.stream().map(Change::json).toList())
                                        .put("warnings", plan.getWarningsList()));
            } else if (plan.getStepsList().isEmpty()) {
                out().printf("nothing to change: the voters are already %s%n", ids(voters));
            } else if (isDryRun) {
                out().printf(
                                "dry run: the voters are still %s%n",
                                ids(plan.getPreviousVotersList()));
            } else {
                out().printf("the voters are now %s%n", ids(voters));
            }
        }

        private static JsonBuilder json(VoterChangeStep step) {
            return JsonBuilder.object()
                    .put("voters", step.getVotersList())
                    .put("added", step.getAddedList())
                    .put("removed", step.getRemovedList());
        }

        private static String ids(List<Integer> nodeIds) {
            return nodeIds.stream().map(String::valueOf).collect(Collectors.joining(","));
        }
    }

    /// `weir cluster voters`.
    @Command(
            name = "voters",
            description = {
                "Makes exactly the given nodes the voters of the metadata quorum. The nodes must be"
                        + " running. Voters that are not named continue as observers. No node is"
                        + " restarted, and no configuration file has to be changed.",
                "The change is made in safe steps. If it is interrupted, run the command again."
            },
            footer = {
                "",
                "Examples:",
                "  weir cluster voters 1,2,3",
                "  weir cluster voters 2,3,4 --dry-run"
            })
    static final class Voters extends Change {
        @Parameters(
                paramLabel = "ID",
                arity = "1",
                split = ",",
                description = "The node ids of all voters after the change; usually 3 or 5.")
        private List<Integer> nodeIds = List.of();

        @Override
        VoterChange plan(Admin admin) {
            return admin.alterVoters(nodeIds, true).getChange();
        }

        @Override
        VoterChange step(Admin admin) {
            return admin.alterVotersByOneStep(nodeIds).getChange();
        }
    }

    /// `weir cluster replace-voter`.
    @Command(
            name = "replace-voter",
            description =
                    "Makes a voter whose disk or machine was replaced a voter again, in one step."
                        + " Format the node with the cluster's id and start it first; it serves as"
                        + " an observer until this command is run.",
            footer = {"", "Examples:", "  weir cluster replace-voter 3"})
    static final class ReplaceVoter extends Change {
        @Parameters(paramLabel = "ID", description = "The node's id.")
        private int nodeId;

        @Override
        VoterChange plan(Admin admin) {
            return admin.replaceVoter(nodeId, true).getChange();
        }

        @Override
        VoterChange step(Admin admin) {
            return admin.replaceVoter(nodeId, false).getChange();
        }
    }
}
