// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.log.disk.RealDisk;
import dev.weir.log.inspection.InspectedBatch;
import dev.weir.log.inspection.InspectionVisitor;
import dev.weir.log.inspection.LogInspector;
import dev.weir.record.RecordBatch;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Checks that the segment files of all replicas of a partition hold the same batches. Segment
/// boundaries may differ.
final class ReplicaConsistencyChecker {

    /// Identifies a stored batch: its CRC and the fields that the CRC does not cover.
    record Batch(long baseOffset, long lastOffset, int leaderEpoch, int crc) {}

    /// The contents of one replica's files.
    ///
    /// @param problems what `weir log verify` would report
    record Replica(List<Batch> batches, List<String> problems) {}

    private ReplicaConsistencyChecker() {}

    /// Reads a partition's directory. The node must be stopped.
    static Replica read(Path directory) {
        var replica = new Replica(new ArrayList<>(), new ArrayList<>());
        LogInspector.inspect(
                new RealDisk(),
                directory,
                new InspectionVisitor() {
                    @Override
                    public void batch(InspectedBatch header, RecordBatch batch) {
                        replica.batches.add(
                                new Batch(
                                        header.baseOffset(),
                                        header.lastOffset(),
                                        header.leaderEpoch(),
                                        header.crc()));
                    }

                    @Override
                    public void problem(Path file, long position, String text) {
                        replica.problems.add(file + " at byte " + position + ": " + text);
                    }
                });
        return replica;
    }

    /// Returns a message for each corrupt file, each replica that does not reach `endOffset`
    /// (exclusive), and each replica that differs below that offset from the replica on the lowest
    /// node id.
    static List<String> check(Map<Integer, Replica> replicasByNode, long endOffset) {
        var sorted = new TreeMap<>(replicasByNode);
        var reference = below(sorted.firstEntry().getValue(), endOffset);
        var violations = new ArrayList<String>();
        sorted.forEach(
                (node, replica) -> {
                    replica.problems.forEach(text -> violations.add("node " + node + ": " + text));
                    var batches = below(replica, endOffset);
                    var end = batches.isEmpty() ? 0 : batches.getLast().lastOffset + 1;
                    if (end != endOffset) {
                        violations.add(
                                "node %d ends at %d, not %d".formatted(node, end, endOffset));
                    }
                    for (var i = 0; i < Math.min(batches.size(), reference.size()); i++) {
                        if (!batches.get(i).equals(reference.get(i))) {
                            violations.add(
                                    "node %d has %s where node %d has %s"
                                            .formatted(
                                                    node,
                                                    batches.get(i),
                                                    sorted.firstKey(),
                                                    reference.get(i)));
                            break;
                        }
                    }
                });
        return violations;
    }

    private static List<Batch> below(Replica replica, long endOffset) {
        return replica.batches.stream().filter(batch -> batch.baseOffset < endOffset).toList();
    }
}
