// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.ReplicaMessage;

/// Decides which appends a partition's log may keep on the heap for a while, instead of writing
/// each to its segment (see [PartitionLog#setWriteBehind]).
///
/// A crash of the process loses such records until they are flushed. The rule is therefore that
/// nobody is told of a record before it is either flushed or written. That excludes
/// `durability=replicated` and `acks=1`, which both rely on the page cache.
///
/// Not thread-safe: confined to the partition's mailbox.
final class WriteBehindPolicy {

    private final PartitionLog log;
    private boolean isFsync;
    private boolean hasEarlyAcknowledgement;
    private long acknowledgedDurableEnd;

    WriteBehindPolicy(PartitionLog log) {
        this.log = log;
    }

    /// Must be called before the state machine uses this durability.
    void onDurability(Durability durability) {
        isFsync = durability == Durability.FSYNC;
        if (!isFsync) {
            log.drain();
        }
    }

    /// Notes a produced batch that the next append may contain.
    void onProduce(Acks acks) {
        hasEarlyAcknowledgement |= acks != Acks.ALL;
    }

    /// Must be called before each append, of a leader or a follower.
    void beforeAppend() {
        log.setWriteBehind(isFsync && !hasEarlyAcknowledgement);
        hasEarlyAcknowledgement = false;
    }

    /// Returns the message without claims to records that are only on the heap. The leader may
    /// already use `durability=replicated`, and would then commit them.
    ReplicaEffect.Send withoutBufferedRecords(ReplicaEffect.Send send) {
        if (!(send.message() instanceof ReplicaMessage.Ack ack)) {
            return send;
        }
        boolean followsFlush = ack.durableEnd() != acknowledgedDurableEnd;
        acknowledgedDurableEnd = ack.durableEnd();
        if (ack.appendedEnd() == ack.durableEnd() || !log.mayHaveBufferedAppends()) {
            return send;
        }
        // Otherwise the flush is slow, which the leader can tell only from the log end offset.
        if (!followsFlush && log.drain()) {
            return send;
        }
        return new ReplicaEffect.Send(send.toNode(), send.lane(), ack.withoutUnflushedRecords());
    }
}
