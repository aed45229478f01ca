// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import dev.weir.api.v1.DecommissionNodeResponse;
import dev.weir.api.v1.DecommissionStage;
import dev.weir.api.v1.Membership;
import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.Admin;
import dev.weir.client.WeirClient;
import dev.weir.common.text.DisplayText;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `weir cluster decommission` command, which moves everything off a node so that the node can
/// be switched off. The state of a decommission is in the cluster metadata, so the command can be
/// interrupted and run again.
@Command(
        name = "decommission",
        description = {
            "Moves a node's leaderships and replicas to other nodes and removes it from the"
                + " metadata quorum. Returns when the node can be switched off. The node may also"
                + " be down.",
            "After Ctrl-C, the reassignments continue. Run the command again to finish the"
                    + " decommission."
        },
        footer = {
            "",
            "Exit codes:",
            "  0  the node can be switched off; or --dry-run, --no-wait or --cancel succeeded",
            "  1  refused, timed out, cancelled by another client, or no response; or",
            "     --cancel could not cancel every reassignment",
            "  2  invalid arguments",
            "",
            "Examples:",
            "  weir cluster decommission 4 --dry-run",
            "  weir cluster decommission 4 && ssh node-4 systemctl disable --now weir",
            "  weir cluster decommission 3 --shrink-internal-topics",
            "  weir cluster decommission 4 --cancel"
        })
public final class DecommissionCommand extends ClientCommand {
    @Parameters(
            paramLabel = "NODE",
            description = "The node's id; 'weir cluster describe' lists the nodes.")
    private int nodeId;

    @Option(
            names = "--cancel",
            description =
                    "Make the node a normal node again. Replicas that have already moved stay on"
                            + " their new nodes.")
    private boolean isCancel;

    @Option(
            names = "--shrink-internal-topics",
            description =
                    "Confirm that the topics with the group offsets and the transactions lose a"
                        + " replica if no remaining node can take it. A cluster of fewer than three"
                        + " nodes does not survive the loss of a node.")
    private boolean mayShrink;

    @Option(names = "--dry-run", description = "Show the plan, and change nothing.")
    private boolean isDryRun;

    @Option(
            names = "--wait",
            negatable = true,
            defaultValue = "true",
            fallbackValue = "true",
            description =
                    "Wait until the node can be switched off, and show the progress. This is the"
                            + " default.")
    private boolean isWaiting;

    @Option(
            names = "--timeout",
            converter = UnitConverters.Seconds.class,
            paramLabel = "SECONDS",
            description = "The maximum time to wait. Default: no limit.")
    private int timeoutS;

    private DecommissionNodeResponse latest = DecommissionNodeResponse.getDefaultInstance();

    @Override
    protected void run(WeirClient client) throws InterruptedException {
        var admin = client.admin();
        if (isCancel) {
            cancel(admin);
            return;
        }
        admin.discoverCluster();
        latest = admin.reassignments().decommission(nodeId, isDryRun, mayShrink);
        var plan = latest.getPlan();
        var voters = latest.getTargetVotersList();
        ReassignmentPlanPrinter.print(plan, this);
        if (!isJsonOutput() && !voters.isEmpty() && !isComplete()) {
            out().printf(
                            "node %d leaves the metadata quorum, whose voters will be %s%n",
                            nodeId, ReassignmentText.ids(voters));
        }
        out().flush();
        if (isDryRun) {
            err().println("dry run: nothing was changed");
        } else if (isWaiting && !isComplete()) {
            var poller = new ProgressPoller(admin, err(), timeoutS);
            var _ = poller.isCurrent(latest.getMetadataOffset());
            poller.await(
                    () -> advance(admin, poller),
                    "run the command again to finish the decommission");
        }
        if (isJsonOutput()) {
            var response = latest.toBuilder().setPlan(plan).build();
            out().println(
                            ProtoJsonConverter.of(response)
                                    .put("dryRun", isDryRun)
                                    .put("complete", isComplete()));
        } else {
            if (isComplete()) {
                out().println(
                                "the voters are "
                                        + ReassignmentText.ids(latest.getTargetVotersList()));
            }
            out().println(summary());
        }
    }

    private ProgressPoller.Poll advance(Admin admin, ProgressPoller poller) {
        var current = admin.reassignments().resumeDecommission(nodeId, mayShrink);
        if (!poller.isCurrent(current.getMetadataOffset())) {
            return ProgressPoller.stale();
        }
        if (current.getStage() == DecommissionStage.DECOMMISSION_STAGE_NOT_STARTED) {
            throw new CommandFailedException(
                    "the decommission of node %d was cancelled: 'weir cluster history' shows by whom"
                            .formatted(nodeId));
        }
        latest = current;
        return isComplete()
                ? new ProgressPoller.Poll.Complete()
                : new ProgressPoller.Poll.Pending(progress(), latest.getBlocked());
    }

    private boolean isComplete() {
        return latest.getStage() == DecommissionStage.DECOMMISSION_STAGE_COMPLETE;
    }

    private String summary() {
        if (isComplete()) {
            return "node %d is decommissioned and can be switched off".formatted(nodeId);
        }
        if (latest.getStage() == DecommissionStage.DECOMMISSION_STAGE_NOT_STARTED) {
            return "node %d has %d replica(s) and leads %s"
                    .formatted(
                            nodeId,
                            latest.getRemainingReplicas(),
                            DisplayText.partitions(latest.getRemainingLeaderships()));
        }
        return "node %d is being decommissioned: %s".formatted(nodeId, progress());
    }

    private String progress() {
        var state =
                latest.getStage() == DecommissionStage.DECOMMISSION_STAGE_CHANGING_VOTERS
                        ? "changing the voters"
                        : ReassignmentText.progress(latest.getProgress());
        return latest.getWaitingFor().isEmpty()
                ? state
                : state + "; waiting for " + latest.getWaitingFor();
    }

    private void cancel(Admin admin) {
        if (isDryRun) {
            throw new CommandFailedException(
                    "--cancel and --dry-run are mutually exclusive: omit one");
        }
        boolean wasLeaving =
                admin.reassignments().list().getNodesList().stream()
                        .anyMatch(
                                node ->
                                        node.getNodeId() == nodeId
                                                && node.getMembership()
                                                        != Membership.MEMBERSHIP_JOINING);
        var response = admin.reassignments().cancelDecommission(nodeId);
        var text =
                !wasLeaving && response.getCancelledPartitions() == 0
                        ? "node %d is not being decommissioned, so there was nothing to cancel"
                                .formatted(nodeId)
                        : "node %d stays in the cluster; cancelled the reassignment of %s"
                                .formatted(
                                        nodeId,
                                        DisplayText.partitions(response.getCancelledPartitions()));
        response.getWarningsList().forEach(warning -> err().println("warning: " + warning));
        out().println(isJsonOutput() ? ProtoJsonConverter.of(response) : text);
        if (response.getSkippedPartitions() > 0) {
            throw new CommandFailedException(
                    "some reassignments were not cancelled: 'weir cluster reassignments' lists"
                            + " them");
        }
    }
}
