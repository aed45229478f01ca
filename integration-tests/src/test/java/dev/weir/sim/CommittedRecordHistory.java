// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.record.RecordBatch;

import java.util.Arrays;

/// What was committed in one partition, by offset, since its first record.
final class CommittedRecordHistory {

    private int[] epochs = new int[256];
    private int[] crcs = new int[256];
    private int[] records = new int[256];

    /// The leader epoch in which each was committed, which may be later than the record's own.
    private int[] committedIn = new int[256];

    private int end;

    /// The first offset that is not committed.
    int end() {
        return end;
    }

    /// Takes what a leader has at [#end].
    void add(ShadowReplicaLog leader, int leaderEpoch) {
        if (end == epochs.length) {
            epochs = Arrays.copyOf(epochs, 2 * end);
            crcs = Arrays.copyOf(crcs, 2 * end);
            records = Arrays.copyOf(records, 2 * end);
            committedIn = Arrays.copyOf(committedIn, 2 * end);
        }
        epochs[end] = leader.epochs[end];
        crcs[end] = leader.crcs[end];
        records[end] = leader.records[end];
        committedIn[end] = leaderEpoch;
        end++;
    }

    int record(int offset) {
        return records[offset];
    }

    int epoch(int offset) {
        return epochs[offset];
    }

    /// Whether a replica has this at an offset below [#end], or has removed it.
    boolean isIn(ShadowReplicaLog replica, int offset) {
        return offset < replica.start
                || (replica.epochs[offset] == epochs[offset]
                        && replica.crcs[offset] == crcs[offset]
                        && replica.records[offset] == records[offset]);
    }

    /// Whether `batch`, which was read, is what was committed at an offset.
    boolean isPartOf(RecordBatch batch, int offset, int index) {
        return epochs[offset] == batch.leaderEpoch() && crcs[offset] == batch.crc() + index;
    }

    /// Whether a node that still follows `leaderEpoch` must keep the record at an offset. What a
    /// later leader committed, it did without that node.
    boolean isBindingIn(int leaderEpoch, int offset) {
        return committedIn[offset] <= leaderEpoch;
    }
}
