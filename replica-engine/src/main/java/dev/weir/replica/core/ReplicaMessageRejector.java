// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;

/// Static helpers that discard or reject the replication messages that a replica cannot process.
final class ReplicaMessageRejector {

    private ReplicaMessageRejector() {}

    /// Discards a message and releases its batches, if it has any.
    static void drop(ReplicaMessage message, ReplicaContext context) {
        if (message instanceof ReplicaMessage.Push push) {
            context.emit(new ReplicaEffect.ReleasePushed(push.batches()));
        }
    }

    /// Responds with `Rejected` if the message is a request to open a session.
    static void reject(int node, ReplicaMessage message, ReplicaContext context) {
        if (message instanceof ReplicaMessage.OpenSession open) {
            reject(node, open.lane(), open.session(), context);
        }
    }

    static void reject(
            int node, ReplicationLane lane, ReplicationSessionId session, ReplicaContext context) {
        var rejected = new ReplicaMessage.Rejected(session, context.committed().leaderEpoch());
        context.emit(new ReplicaEffect.Send(node, lane, rejected));
    }
}
