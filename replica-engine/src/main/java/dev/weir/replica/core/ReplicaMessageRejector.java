// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// What becomes of messages that nobody takes.
final class ReplicaMessageRejector {

    private ReplicaMessageRejector() {}

    /// Gives back what a message holds.
    static void drop(ReplicaMessage message, ReplicaContext context) {
        if (message instanceof ReplicaMessage.Push push) {
            context.emit(new ReplicaEffect.ReleasePushed(push.batches()));
        }
    }

    /// Tells a follower that there is no such session here.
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
