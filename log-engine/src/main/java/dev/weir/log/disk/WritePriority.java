// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

/// The priority of a write on a nearly full disk. A [ReservedSpaceDisk] keeps some space in
/// reserve, and the priority determines how much of it the write may use (ADR 0047).
///
/// A higher priority may use more of the reserve, so its writes still succeed when writes of lower
/// priorities are already refused. No priority may use the last quarter of the reserve, which is
/// kept for metadata.
public enum WritePriority {
    /// The records of clients, the journal and preallocation.
    NORMAL(0),
    /// A copy of records that are already stored: for the quarantine, or by a follower without
    /// which a transaction cannot end.
    COPY(4),
    /// A follower's append to `__consumer_offsets`.
    GROUP_STATE(6),
    /// A leader's append to `__consumer_offsets`.
    GROUP_COORDINATOR(8),
    /// A follower's append to `__transaction_state`. It ranks above all writes of groups, because
    /// no transaction can end unless followers store the decision.
    TRANSACTION_STATE(9),
    /// A leader's append to `__transaction_state`.
    TRANSACTION_COORDINATOR(10),
    /// An append of transaction markers. Each needs an earlier record of its transaction.
    MARKER(11),
    /// The compaction of a coordinator's log, which gives space back to the reserve.
    STATE_COMPACTION(12);

    private static final ScopedValue<WritePriority> CURRENT = ScopedValue.newInstance();

    private final int sixteenths;

    WritePriority(int sixteenths) {
        this.sixteenths = sixteenths;
    }

    /// Runs a task on the calling thread, whose writes have this priority until it returns. Calls
    /// must not be nested.
    public void run(Runnable task) {
        if (this == NORMAL) {
            task.run();
        } else {
            ScopedValue.where(CURRENT, this).run(task);
        }
    }

    /// Returns the priority that an append of this kind has at the leader. A coordinator does not
    /// know the disks of its followers, so what it sends must not take the space of their nodes'
    /// own coordinators of the same kind.
    public WritePriority atLeader() {
        return switch (this) {
            case GROUP_STATE -> GROUP_COORDINATOR;
            case TRANSACTION_STATE -> TRANSACTION_COORDINATOR;
            default -> this;
        };
    }

    static WritePriority current() {
        return CURRENT.orElse(NORMAL);
    }

    /// Returns the bytes of a reserve that a write of this priority must leave free.
    long minFreeBytes(long reservedBytes) {
        return reservedBytes - reservedBytes * sixteenths / 16;
    }
}
