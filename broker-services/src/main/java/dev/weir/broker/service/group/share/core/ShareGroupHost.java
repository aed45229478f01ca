// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;

import java.util.function.LongConsumer;

/// The services that the group coordinator provides to one [ShareGroup]: its log, its budgets and
/// the delivery of responses. Responses and tasks leave the coordinator only after the records that
/// were written up to the next [ShareGroup#drain] are committed.
///
/// Not thread-safe: used only on the coordinator thread.
public interface ShareGroupHost {

    /// Returns the time of the current input.
    CoordinatorTimestamp time();

    /// Returns the coordinator's latest metadata.
    ClusterImage image();

    /// Appends a record. It replaces one with the same key since the last [#keepOrder].
    void write(ShareRecord record);

    /// Ensures that the records so far are stored before all later ones.
    void keepOrder();

    /// Delays the responses until a commit has proved that this node is still the coordinator.
    void confirmLeadership();

    /// Runs `action` after the commit, with the monotonic time in milliseconds.
    void afterCommit(LongConsumer action);

    /// Responds to a call.
    void respond(long callId, ShareResult result);

    /// Responds to a call with an error.
    void reject(long callId, ShareGroupError error);

    /// Returns an id that no other task of the shard has.
    long nextTaskId();

    /// Has the node execute a task once.
    void run(ShareTask task);

    /// Returns the user or client that pays for the group's unfinished records and its scans.
    ResourceOwner owner();

    /// Returns whether the caller may add this much heap for members, topics or sessions.
    boolean admitsState(long bytes);

    /// Like [#admitsState], with a lower limit that leaves memory for the sessions.
    boolean admitsPartition(long bytes);

    /// Charges heap for members, topics or sessions to the caller. A negative size releases it.
    void chargeState(long bytes);

    /// Returns how much heap the [#owner] may add for unfinished records; at least 0.
    long freeRecordBytes();

    /// See [RecordMemoryBudget#freePendingBytes].
    long freePendingRecordBytes();

    /// Returns the heap that is charged for the group's available and acquired records.
    long activeRecordBytes();

    /// Changes how much of the heap that [#chargeRecords] has charged is for pending records.
    void chargePendingRecords(long bytes);

    /// Asks the groups that hold more than their share to drop records that they have read ahead.
    /// Takes effect after the current [ShareGroup#drain], and must be repeated while it is needed.
    void requestRecordMemory();

    /// Charges heap for unfinished records to the [#owner]. A negative size releases it.
    void chargeRecords(long bytes);

    /// Returns whether the disk has space for a write of the caller, or else of the [#owner].
    ///
    /// @param addsState whether the write enlarges the compacted log permanently. If it is
    ///   admitted, that growth is charged
    boolean admitsWrite(long bytes, boolean addsState);
}
