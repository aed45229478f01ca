// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicRequest.MemberIdentity;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/// Simulates a transactional producer and its transaction coordinator for the group coordinator in
/// a [GroupFixture].
public final class TransactionFixture {

    public static final MemberIdentity NO_MEMBER = new MemberIdentity("", "", -1);

    static final int TIMEOUT_MS = 10_000_000;

    private final GroupFixture groups;
    private final long producerId;
    final String transactionalId;

    /// The epoch of the current transaction.
    short epoch;

    public TransactionFixture(GroupFixture groups, int number) {
        this.groups = groups;
        this.producerId = TransactionalProducerIds.of(0, number);
        this.transactionalId = "id-" + number;
    }

    public long producerId() {
        return producerId;
    }

    /// Sends an offset in the current transaction, and returns the call ID.
    public long send(MemberIdentity member, TopicIdPartition partition, long offset) {
        return send(GroupFixture.GROUP, epoch, member, Map.of(partition, offset));
    }

    long send(
            String group,
            int sentEpoch,
            MemberIdentity member,
            Map<TopicIdPartition, Long> offsets) {
        long callId = groups.nextCallId();
        var values = new TreeMap<TopicIdPartition, CommittedOffset>();
        offsets.forEach(
                (id, offset) ->
                        values.put(id, new CommittedOffset(offset, "", groups.time().wallMs())));
        var producer = new ProducerIdentity(producerId, (short) sentEpoch);
        groups.handle(
                group,
                new GroupEvent.TransactionalCommit(
                        callId, transactionalId, producer, member, values));
        grant();
        return callId;
    }

    /// Answers the shard's latest query, if it concerns the current transaction.
    void grant() {
        var queries = sent(TransactionMessage.Query.class);
        if (!queries.isEmpty() && queries.getLast().epoch() == epoch) {
            var grant =
                    new TransactionMessage.Grant(transactionalId, TIMEOUT_MS, OptionalLong.empty());
            deliver(new TransactionMessage.QueryResponse(queries.getLast(), grant));
        }
    }

    /// Answers the shard's latest query: its transaction has ended.
    void deny(boolean isCommitted) {
        var denial = new TransactionMessage.Denial(TransactionRejection.EPOCH_ENDED, isCommitted);
        deliver(
                new TransactionMessage.QueryResponse(
                        sent(TransactionMessage.Query.class).getLast(), denial));
    }

    void commit() {
        deliver(decide(true));
    }

    void abort() {
        deliver(decide(false));
    }

    /// Ends the current transaction, and returns the outcome without delivering it.
    TransactionMessage.Outcomes decide(boolean isCommitted) {
        var run = new OutcomeRun(producerId, epoch, epoch, isCommitted, epoch + 1, false);
        epoch++;
        return new TransactionMessage.Outcomes(GroupFixture.SHARD, producerId, List.of(run));
    }

    void deliver(TransactionMessage.ToParticipant message) {
        groups.handle("", new GroupEvent.MessageReceived(message));
    }

    /// Returns whether the shard has asked to abort one of this producer's transactions.
    boolean isAbortRequested() {
        return sent(TransactionMessage.Query.class).stream()
                .anyMatch(TransactionMessage.Query::requestsAbort);
    }

    /// Returns the shard's messages of one type about this producer, in order.
    <M extends TransactionMessage> List<M> sent(Class<M> type) {
        return groups.effectsFor(GroupEffect.NO_CALL).stream()
                .map(effect -> ((GroupEffect.SendMessage) effect).message())
                .filter(message -> type.isInstance(message) && message.producerId() == producerId)
                .map(type::cast)
                .toList();
    }
}
