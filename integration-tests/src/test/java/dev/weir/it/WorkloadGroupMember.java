// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Runs one group member of a [VerifiableWorkload], from joining to leaving, and records its
/// assignments, reads and commits. Not thread-safe.
final class WorkloadGroupMember implements WorkloadClient.AssignmentListener {

    private static final long COMMIT_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(250);

    private final WorkloadRecorder recorder;
    private final String group;
    private final Map<Integer, Integer> readerIds = new HashMap<>();
    private final Map<Integer, Long> positions = new HashMap<>();

    WorkloadGroupMember(WorkloadRecorder recorder, String group) {
        this.recorder = recorder;
        this.group = group;
    }

    /// Joins the group, reads and commits until `isDone`, and leaves.
    void run(WorkloadClient client, BooleanSupplier isDone) {
        try (var member = client.member(group, recorder.topic(), this)) {
            var lastCommitNs = System.nanoTime();
            while (!isDone.getAsBoolean()) {
                member.poll(this::onRecord);
                if (!positions.isEmpty() && System.nanoTime() - lastCommitNs > COMMIT_INTERVAL_NS) {
                    var offsets = Map.copyOf(positions);
                    var isAcknowledged = member.commit(offsets);
                    offsets.forEach(
                            (i, next) -> recorder.committed(group, i, next, isAcknowledged));
                    lastCommitNs = System.nanoTime();
                }
            }
        }
    }

    private void onRecord(int partition, long offset, @Nullable ByteBuffer value) {
        var reader = readerIds.get(partition);
        if (reader == null) {
            throw new IllegalStateException(
                    "received a record of unassigned partition " + partition);
        }
        recorder.read(reader, partition, offset, value);
        positions.put(partition, offset + 1);
    }

    @Override
    public void onAssigned(Collection<Integer> partitions) {
        for (var partition : partitions) {
            readerIds.computeIfAbsent(partition, _ -> recorder.assigned(group, partition));
        }
    }

    @Override
    public void onRemoved(Collection<Integer> partitions) {
        readerIds.keySet().removeAll(partitions);
        positions.keySet().removeAll(partitions);
    }
}
