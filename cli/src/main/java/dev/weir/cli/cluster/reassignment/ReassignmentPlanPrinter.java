// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import dev.weir.api.v1.PlannedDiskUsage;
import dev.weir.api.v1.ReassignmentPlan;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.TextTable;
import dev.weir.common.text.DisplayText;

import java.io.PrintWriter;

/// Prints a reassignment plan as text: the partitions, the effect on each node and disk, and the
/// totals.
final class ReassignmentPlanPrinter {
    /// Keeps the totals of a large plan on the screen. JSON output has up to 1,000 partitions.
    private static final int MAX_PARTITIONS = 50;

    private ReassignmentPlanPrinter() {}

    /// Prints the plan unless the output is JSON, and its warnings in any case.
    static void print(ReassignmentPlan plan, ClientCommand command) {
        var out = command.out();
        if (!command.isJsonOutput() && plan.getTotalPartitions() > 0) {
            printPartitions(plan, out);
            out.println();
            printNodes(plan, out);
            out.println();
            printDisks(plan, out);
            out.printf(
                    "%s to reassign, %s to copy%s%n",
                    DisplayText.partitions(plan.getTotalPartitions()),
                    ReassignmentText.bytes(plan.getTotalBytes()),
                    duration(plan));
        }
        out.flush();
        plan.getWarningsList().forEach(warning -> command.err().println("warning: " + warning));
        command.err().flush();
    }

    private static void printPartitions(ReassignmentPlan plan, PrintWriter out) {
        var table = new TextTable("TOPIC", "PARTITION", "REPLICAS", "TARGET", "COPY");
        var shown = plan.getPartitionsList().stream().limit(MAX_PARTITIONS).toList();
        for (var partition : shown) {
            table.add(
                    partition.getTopic(),
                    partition.getPartition(),
                    ReassignmentText.ids(partition.getReplicasList()),
                    ReassignmentText.ids(partition.getTargetReplicasList()),
                    ReassignmentText.bytes(partition.getCopyBytes()));
        }
        table.print(out);
        if (plan.getTotalPartitions() > shown.size()) {
            out.printf("... and %d more partition(s)%n", plan.getTotalPartitions() - shown.size());
        }
    }

    private static void printNodes(ReassignmentPlan plan, PrintWriter out) {
        var table = new TextTable("NODE", "RACK", "REPLICAS", "LEADERS", "INCOMING", "OUTGOING");
        for (var node : plan.getNodesList()) {
            table.add(
                    node.getNodeId(),
                    node.getRack(),
                    node.getReplicasBefore() + " -> " + node.getReplicasAfter(),
                    node.getLeadersBefore() + " -> " + node.getLeadersAfter(),
                    ReassignmentText.bytes(node.getIncomingBytes()),
                    ReassignmentText.bytes(node.getOutgoingBytes()));
        }
        table.print(out);
    }

    private static void printDisks(ReassignmentPlan plan, PrintWriter out) {
        var table = new TextTable("NODE", "DISK", "BEFORE", "PEAK", "AFTER");
        for (var node : plan.getNodesList()) {
            if (node.getDisksCount() == 0) {
                table.add(node.getNodeId(), "unknown", "", "", "");
            }
            for (var disk : node.getDisksList()) {
                table.add(
                        node.getNodeId(),
                        disk.getPath(),
                        usage(disk.getUsedBytesBefore(), disk),
                        usage(disk.getUsedBytesPeak(), disk),
                        usage(disk.getUsedBytesAfter(), disk));
            }
        }
        table.print(out);
        out.println();
    }

    private static String usage(long usedBytes, PlannedDiskUsage disk) {
        return ReassignmentText.bytes(usedBytes)
                + (disk.getTotalBytes() > 0
                        ? " (" + Math.round(100.0 * usedBytes / disk.getTotalBytes()) + "%)"
                        : "");
    }

    private static String duration(ReassignmentPlan plan) {
        if (plan.getTotalBytes() == 0) {
            return "";
        }
        var min = DisplayText.roundedDuration(plan.getMinDurationMs());
        if (!plan.hasMaxDurationMs()) {
            return ", at least " + min + "; queued partitions grow faster than they are copied";
        }
        var max = DisplayText.roundedDuration(plan.getMaxDurationMs());
        return min.equals(max) ? ", about " + min : ", " + min + " to " + max;
    }
}
