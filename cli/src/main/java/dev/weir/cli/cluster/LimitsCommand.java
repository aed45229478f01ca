// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.LimitUnit;
import dev.weir.api.v1.LimitUsage;
import dev.weir.api.v1.NodeDescription;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.WeirClient;
import dev.weir.common.text.DisplayText;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BinaryOperator;

/// The `weir cluster limits` command, which shows the resource limits of the nodes, and how much of
/// each limit is in use.
@Command(
        name = "limits",
        description = {
            "Shows each limit, how much of it is in use, and how to raise it. The table shows each"
                    + " limit on the node that is closest to it. JSON has all nodes.",
            "'weir cluster health' warns at 80%% of a monitored limit. The others are for caches"
                    + " and buffers, which may be full in normal use; see docs/guides/limits.md."
        },
        footer = {
            "",
            "Examples:",
            "  weir cluster limits",
            "  weir cluster limits --node 2",
            "  weir cluster limits --output json"
        })
final class LimitsCommand extends ClientCommand {

    @Option(names = "--node", paramLabel = "ID", description = "Show only this node's limits.")
    private @Nullable Integer nodeId;

    private record Row(int nodeId, LimitUsage usage) {

        double share() {
            return (double) usage.getUsed() / Math.max(1, usage.getLimit());
        }

        long percent() {
            return 100 * usage.getUsed() / Math.max(1, usage.getLimit());
        }

        String format(long amount) {
            return isBytes(usage) ? DisplayText.bytes(amount) : Long.toString(amount);
        }
    }

    @Override
    protected void run(WeirClient client) {
        var nodes =
                client.admin().describeNodes().getNodesList().stream()
                        .filter(node -> nodeId == null || nodeId == node.getNodeId())
                        .toList();
        if (nodeId != null && nodes.isEmpty()) {
            throw new CommandFailedException(
                    "there is no node " + nodeId + ": 'weir cluster describe' lists the nodes");
        }
        if (isJsonOutput()) {
            var all = nodes.stream().map(LimitsCommand::json).toList();
            out().println(JsonBuilder.object().put("nodes", all));
            return;
        }
        table(nodes).print(out());
    }

    /// Returns one row for each limit, the monitored ones first, followed by the nodes that did not
    /// report.
    static TextTable table(List<NodeDescription> nodes) {
        var table = new TextTable("NAME", "NODE", "USED", "LIMIT", "USE", "MONITORED", "REMEDY");
        for (var row : fullestRows(nodes)) {
            var usage = row.usage();
            table.add(
                    usage.getName(),
                    row.nodeId(),
                    row.format(usage.getUsed()),
                    row.format(usage.getLimit()),
                    row.percent() + "%",
                    usage.getMonitored() ? "yes" : "no",
                    usage.getRemedy());
        }
        for (var node : nodes) {
            if (node.getLimitsCount() == 0) {
                table.add("unknown", node.getNodeId(), "", "", "", "", "");
            }
        }
        return table;
    }

    private static List<Row> fullestRows(List<NodeDescription> nodes) {
        var byName = new LinkedHashMap<String, Row>();
        for (var node : nodes) {
            for (var message : node.getLimitsList()) {
                byName.merge(
                        message.getName(),
                        new Row(node.getNodeId(), message),
                        BinaryOperator.maxBy(Comparator.comparingDouble(Row::share)));
            }
        }
        return byName.values().stream()
                .sorted(Comparator.comparing(row -> !row.usage().getMonitored()))
                .toList();
    }

    /// The limits of a node that did not report are null.
    private static JsonBuilder json(NodeDescription node) {
        var limits = node.getLimitsList().stream().map(LimitsCommand::json).toList();
        return JsonBuilder.object()
                .put("id", node.getNodeId())
                .put("limits", limits.isEmpty() ? null : limits);
    }

    private static JsonBuilder json(LimitUsage usage) {
        return JsonBuilder.object()
                .put("name", usage.getName())
                .put("unit", isBytes(usage) ? "bytes" : "count")
                .put("used", usage.getUsed())
                .put("limit", usage.getLimit())
                .put("monitored", usage.getMonitored())
                .put("remedy", usage.getRemedy());
    }

    private static boolean isBytes(LimitUsage usage) {
        return usage.getUnit() == LimitUnit.LIMIT_UNIT_BYTES;
    }
}
