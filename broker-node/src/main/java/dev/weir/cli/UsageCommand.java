// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.api.v1.NodeDescription;
import dev.weir.api.v1.ResourceUsage;
import dev.weir.broker.explain.core.FindingText;
import dev.weir.broker.status.wire.ResourceUsageCodec;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;

import java.util.ArrayList;

/// The `weir cluster usage` command, which names the largest owners of each node's memory limits.
@Command(
        name = "usage",
        description = {
            "Shows how much of each memory limit the nodes use, and the users and clients that hold"
                    + " the most.",
            "One user or address can hold up to four fifths of a limit; see docs/guides/memory.md."
        },
        footer = {"", "Examples:", "  weir cluster usage", "  weir cluster usage --output json"})
final class UsageCommand extends ClientCommand {

    @Override
    void run(WeirClient client) {
        var nodes = client.admin().describeNodes();
        if (isJsonOutput()) {
            var all = nodes.stream().map(UsageCommand::json).toList();
            out().println(JsonBuilder.object().put("nodes", all));
            return;
        }
        var table = new TextTable("NODE", "RESOURCE", "USED", "LIMIT", "OWNER", "HOLDS", "SHARE");
        for (var node : nodes) {
            if (node.getResourcesCount() == 0) {
                table.add(node.getNodeId(), "unknown", "", "", "", "", "");
            }
            node.getResourcesList().forEach(usage -> addRows(table, node.getNodeId(), usage));
        }
        table.print(out());
    }

    private static void addRows(TextTable table, int nodeId, ResourceUsage usage) {
        var used = FindingText.bytes(usage.getUsedBytes());
        var limit = FindingText.bytes(usage.getLimitBytes());
        var holdings = new ArrayList<>(usage.getOwnersList());
        holdings.addAll(usage.getClientsList());
        if (holdings.isEmpty()) {
            table.add(nodeId, usage.getResource(), used, limit, "", "", "");
        }
        for (var holding : holdings) {
            table.add(
                    nodeId,
                    usage.getResource(),
                    used,
                    limit,
                    ResourceUsageCodec.owner(holding),
                    FindingText.bytes(holding.getBytes()),
                    100 * holding.getBytes() / Math.max(1, usage.getLimitBytes()) + "%");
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
