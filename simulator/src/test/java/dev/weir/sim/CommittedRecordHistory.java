// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.record.RecordBatch;

import java.util.Arrays;

/// The committed records of one partition, indexed by offset from 0. Replicas and reads are checked
/// against this history.
final class CommittedRecordHistory {

    private int[] epochs = new int[256];
    private int[] crcs = new int[256];
    private int[] records = new int[256];

    /// The leader epoch in which each record was committed, which may be later than the epoch in
    /// which it was written.
    private int[] committedIn = new int[256];

    private int end;

    /// Returns the first offset that is not committed.
    int end() {
        return end;
    }

    /// Appends the leader's record at offset [#end].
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

    /// Returns whether a replica has the committed record at `offset`, or its log starts above it.
    /// The offset must be below [#end].
    boolean isIn(ShadowReplicaLog replica, int offset) {
        return offset < replica.start
                || (replica.epochs[offset] == epochs[offset]
                        && replica.crcs[offset] == crcs[offset]
                        && replica.records[offset] == records[offset]);
    }

    /// Returns whether record `index` of a fetched batch is the committed record at `offset`.
    boolean isPartOf(RecordBatch batch, int offset, int index) {
        return epochs[offset] == batch.leaderEpoch() && crcs[offset] == batch.crc() + index;
    }

    /// Returns whether a replica that is still in `leaderEpoch` must keep the record at `offset`.
    /// Records committed in a later epoch were committed without that replica.
    boolean isBindingIn(int leaderEpoch, int offset) {
        return committedIn[offset] <= leaderEpoch;
    }
}
