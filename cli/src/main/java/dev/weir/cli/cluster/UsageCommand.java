// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.NodeDescription;
import dev.weir.api.v1.ResourceHolding;
import dev.weir.api.v1.ResourceUsage;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.cli.output.TextTable;
import dev.weir.client.WeirClient;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.text.DisplayText;

import picocli.CommandLine.Command;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The `weir cluster usage` command, which shows the users and clients that use the most of each
/// memory limit on each node.
@Command(
        name = "usage",
        description = {
            "Shows how much of each memory limit the nodes use, and the users and clients that hold"
                + " the most. The table begins with the largest share, and omits unused limits.",
            "One user or address can hold up to four fifths of a limit; see docs/guides/limits.md."
        },
        footer = {"", "Examples:", "  weir cluster usage", "  weir cluster usage --output json"})
final class UsageCommand extends ClientCommand {

    @Override
    protected void run(WeirClient client) {
        var nodes = client.admin().describeNodes().getNodesList();
        if (isJsonOutput()) {
            var all = nodes.stream().map(UsageCommand::json).toList();
            out().println(JsonBuilder.object().put("nodes", all));
            return;
        }
        table(nodes).print(out());
    }

    /// Returns the rows that use any memory, the largest share of a limit first, followed by the
    /// nodes that did not report.
    static TextTable table(List<NodeDescription> nodes) {
        var rows = new ArrayList<Row>();
        for (var node : nodes) {
            node.getResourcesList().forEach(usage -> addRows(rows, node.getNodeId(), usage));
        }
        var table = new TextTable("NODE", "RESOURCE", "USED", "LIMIT", "OWNER", "HOLDS", "SHARE");
        rows.stream()
                .filter(row -> row.bytes() > 0)
                .sorted(Comparator.comparingDouble(Row::percent).reversed())
                .forEach(row -> row.addTo(table));
        for (var node : nodes) {
            if (node.getResourcesCount() == 0) {
                table.add(node.getNodeId(), "unknown", "", "", "", "", "");
            }
        }
        return table;
    }

    private static void addRows(List<Row> rows, int nodeId, ResourceUsage usage) {
        var holdings = new ArrayList<>(usage.getOwnersList());
        holdings.addAll(usage.getClientsList());
        if (holdings.isEmpty()) {
            rows.add(new Row(nodeId, usage, "", usage.getUsedBytes()));
        }
        for (var holding : holdings) {
            var owner = owner(holding).toString();
            rows.add(new Row(nodeId, usage, owner, holding.getBytes()));
        }
    }

    private static ResourceOwner owner(ResourceHolding holding) {
        return switch (holding.getOwnerCase()) {
            case USER -> ResourceOwner.user(holding.getUser());
            case ADDRESS -> ResourceOwner.address(holding.getAddress(), holding.getClientId());
            case SYSTEM -> ResourceOwner.SYSTEM;
            case OWNER_NOT_SET -> ResourceOwner.UNKNOWN;
        };
    }

    /// The amount that one owner holds of a resource, or the whole usage of a resource that has no
    /// owners.
    private record Row(int nodeId, ResourceUsage usage, String owner, long bytes) {
        double percent() {
            return 100.0 * bytes / Math.max(1, usage.getLimitBytes());
        }

        void addTo(TextTable table) {
            table.add(
                    nodeId,
                    usage.getResource(),
                    DisplayText.bytes(usage.getUsedBytes()),
                    DisplayText.bytes(usage.getLimitBytes()),
                    owner,
                    owner.isEmpty() ? "" : DisplayText.bytes(bytes),
                    (long) percent() + "%");
        }
    }

    /// The resources of a node that did not report are null.
    private static JsonBuilder json(NodeDescription node) {
        var resources = node.getResourcesList().stream().map(ProtoJsonConverter::of).toList();
        return JsonBuilder.object()
                .put("id", node.getNodeId())
                .put("resources", resources.isEmpty() ? null : resources);
    }
}
