// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.ClusterFinding.Subject;

import java.util.List;

/// What is wrong with nodes and their disks.
final class NodeFindings {

    /// Nodes that went at the same time share something.
    private static final long TOGETHER_MS = 5_000;

    private NodeFindings() {}

    static void of(ClusterFacts facts, List<ClusterFinding> findings) {
        var away = ClusterHealth.away(facts);
        if (!away.isEmpty()) {
            findings.add(away(away, facts));
        }
        for (int node : facts.silent()) {
            findings.add(
                    ClusterFinding.degraded(
                            Subject.node(node),
                            "Node " + node + " does not answer",
                            "It serves by the metadata. Look at its log and its network."));
        }
        for (var broker : facts.image().brokers().all()) {
            int failed = broker.failedDirectories().size();
            if (failed > 0) {
                findings.add(
                        ClusterFinding.broken(
                                Subject.node(broker.nodeId()),
                                (failed == 1 ? "A disk" : failed + " disks")
                                        + " of node "
                                        + broker.nodeId()
                                        + " failed",
                                "Other nodes lead what was there. The node's log names the first"
                                        + " error: mend or replace the disk, then start the node"
                                        + " again."));
            }
        }
        facts.disks().stream()
                .filter(
                        disk ->
                                disk.totalBytes() > 0
                                        && disk.freeBytes()
                                                < disk.totalBytes() * ClusterHealth.FREE_SHARE_MIN)
                .forEach(disk -> findings.add(full(disk)));
        facts.gcOverloaded().forEach(node -> findings.add(gcOverloaded(node)));
        facts.clockDoubts()
                .forEach(
                        (node, doubt) ->
                                findings.add(
                                        ClusterFinding.degraded(
                                                        Subject.node(node),
                                                        "Node "
                                                                + node
                                                                + " removes nothing for its age",
                                                        Words.sentence(doubt)
                                                                + " Set the clocks right, by NTP"
                                                                + " for example.")
                                                .commanding("weir cluster describe")));
    }

    private static ClusterFinding away(List<Integer> nodes, ClusterFacts facts) {
        var since = nodes.stream().map(node -> facts.away().getOrDefault(node, 0L)).toList();
        long first = since.stream().mapToLong(Long::longValue).min().orElse(0);
        long last = since.stream().mapToLong(Long::longValue).max().orElse(0);
        boolean isTogether = nodes.size() > 1 && first > 0 && last - first <= TOGETHER_MS;
        return ClusterFinding.degraded(
                        Subject.node(nodes.getFirst()),
                        Words.sentenceStart(Words.nodes(nodes))
                                + (nodes.size() == 1 ? " is" : " are")
                                + " not heard",
                        isTogether
                                ? "They went at the same time: look at what they share, power or"
                                        + " network."
                                : "Start it again, or look at its log and its network. Others lead"
                                        + " what it led, where they have a copy.")
                .since(first);
    }

    private static ClusterFinding gcOverloaded(int node) {
        return ClusterFinding.degraded(
                Subject.node(node),
                "Node " + node + " is stuck in garbage collection",
                "Healthy nodes lead its partitions where they have a replica in sync. Increase"
                        + " its heap (WEIR_HEAP) or reduce its load. It can lead again once"
                        + " its pauses have been normal for a while.");
    }

    private static ClusterFinding full(ClusterFacts.Disk disk) {
        long used = 100 - disk.freeBytes() * 100 / disk.totalBytes();
        return ClusterFinding.degraded(
                Subject.node(disk.nodeId()),
                "The disk of node " + disk.nodeId() + " is " + used + " % full",
                "Free space at "
                        + disk.path()
                        + ", or let a large topic keep less (retention.bytes). At the end writes"
                        + " are refused, and reads go on.");
    }
}
