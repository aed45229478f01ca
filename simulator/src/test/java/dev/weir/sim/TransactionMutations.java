// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inCoordinator;
import static dev.weir.sim.Mutation.inGroup;
import static dev.weir.sim.Mutation.inLog;
import static dev.weir.sim.Mutation.inReplica;
import static dev.weir.sim.Mutation.inTransaction;

import java.util.List;

/// Injected bugs in transactions, which [TransactionSimulation] must detect. Where another system
/// has had the same bug, a comment cites the bug report.
final class TransactionMutations {

    /// Mutations that [MutationTest] always runs.
    static final List<Mutation> QUICK =
            List.of(
                    // KIP-890.
                    inReplica(
                                    "an outcome ends the open transaction whatever its epoch",
                                    "X1 X2",
                                    "transaction/ProducerParticipation",
                                    "run.covers(producerId, openEpoch)",
                                    "isOpen()")
                            .withLikelySeed(2),
                    // KIP-890.
                    inReplica(
                                    "a late batch is accepted after its transaction has ended",
                                    "H X8",
                                    "transaction/ProducerParticipation",
                                    "next.epoch() < minEpoch",
                                    "false")
                            .withLikelySeed(5),
                    // Redpanda 6018.
                    new Mutation(
                                    "a transactional batch is acknowledged before it is replicated",
                                    "X1",
                                    "replica-engine/src/main/java/dev/weir/replica/shell/LocalPartition.java",
                                    "else if (command.acks() != Acks.ALL)",
                                    "else if (false)")
                            .withLikelySeed(3),
                    // Redpanda 10669.
                    inTransaction(
                                    "a deposed coordinator responds from its outdated state",
                                    "X1 X4 H",
                                    "ShardContext",
                                    "needsProof && records.isEmpty()",
                                    "false")
                            .withLikelySeed(192),
                    // KAFKA-18575.
                    inReplica(
                                    "a batch of the next transaction is appended before the marker",
                                    "X8 P",
                                    "transaction/ProducerParticipation",
                                    "next.epoch() > minEpoch",
                                    "false")
                            .withLikelySeed(2),
                    // KAFKA-18660.
                    inTransaction(
                                    "the producer id stays when its epochs have run out",
                                    "X5 X4 X8 H",
                                    "TransactionDecisions",
                                    "new ProducerIdentity(context.newProducerId(owner), (short) 1)",
                                    "identity")
                            .withLikelySeed(1),
                    // KAFKA-20357.
                    inTransaction(
                                    "the record of a decision omits the requested end",
                                    "X4 X2 H",
                                    "TransactionDecisions",
                                    "Optional.of(lastEnd)",
                                    "Optional.<LastEnd>empty()")
                            .withLikelySeed(3),
                    // For KAFKA-9666. A fence that cannot be written is discarded with its shard,
                    // so only a lost response can leave a client behind.
                    inTransaction(
                                    "an epoch that its client has not learned fences that client",
                                    "H",
                                    "TransactionalIdCoordinator",
                                    "isBehind && !state().isEarlierIdentityOfInstance(previous)",
                                    "isBehind && true")
                            .withLikelySeed(3),
                    // For kop 1412. There is no pending state apart from the append in flight.
                    inCoordinator(
                                    "a rejected append of the coordinator stays pending",
                                    "H",
                                    "CoordinatorLog",
                                    "runAfter(RETRY_MS, () -> appendFrom(records, from));",
                                    "runAfter(RETRY_MS, () -> {});")
                            .withLikelySeed(28),
                    // KAFKA-9144.
                    inLog(
                                    "a producer with an open transaction expires",
                                    "X8 H X2",
                                    "producer/ProducerStates",
                                    "return isIdle(producerId, state, nowMs) &&",
                                    "return nowMs - state.lastAppendMs() >= EXPIRATION_MS ||")
                            .withLikelySeed(32),
                    // Redpanda 30003.
                    inLog(
                                    "a snapshot omits the open transactions",
                                    "X7 X3 X2 H",
                                    "producer/TransactionStates",
                                    "states.open.put(it.producerId(), it);",
                                    "states.open.remove(it.producerId());")
                            .withLikelySeed(3),
                    // Redpanda 10671.
                    inLog(
                                    "a marker above the high watermark makes its transaction"
                                            + " stable",
                                    "X3 X2",
                                    "producer/TransactionStates",
                                    "transaction.markerOffset() < limitOffset",
                                    "true")
                            .withLikelySeed(1),
                    // For Redpanda 28346, a read during the rebuild, which one thread cannot
                    // simulate.
                    inLog(
                                    "the transaction state is not rebuilt after a truncation",
                                    "X3 X7 X2",
                                    "producer/ProducerStates",
                                    "endOffset <= transactions.lastChangeOffset()",
                                    "false")
                            .withLikelySeed(51),
                    // KAFKA-5196.
                    inLog(
                                    "an aborted record replaces the committed one",
                                    "X9",
                                    "compaction/CompactionTask",
                                    "if (isAborted(batch))",
                                    "if (false)")
                            .withLikelySeed(4),
                    // For KAFKA-8351. A pass uses one index for all segments.
                    inLog(
                                    "compaction forgets an aborted transaction after its first"
                                            + " batch",
                                    "X2 X9",
                                    "compaction/CompactionTask",
                                    "parameters.aborted().orElse(AbortedIndex.EMPTY).contains(batch)",
                                    "parameters.aborted().orElseThrow()"
                                        + " .overlapping(batch.baseOffset(), batch.nextOffset())"
                                        + " .stream().anyMatch(it -> it.firstOffset() =="
                                        + " batch.baseOffset())")
                            .withLikelySeed(1),
                    // KAFKA-13727.
                    inLog(
                                    "a pass that ends early drops the aborted index of the rest",
                                    "X2 X9",
                                    "compaction/CompactionTask",
                                    "new Pass(scannedEndOffset",
                                    "new Pass(parameters.segments().getLast().endOffset()")
                            .withLikelySeed(29),
                    // KAFKA-17507.
                    inCoordinator(
                                    "a group acknowledges an outcome before its offsets are"
                                            + " committed",
                                    "X1 X6",
                                    "ShardRuntime",
                                    "inFlight = result;",
                                    """
                                    var effects = result.onCommitted(time).stream()
                                        .collect(java.util.stream.Collectors.partitioningBy(it ->
                                            it instanceof dev.weir.broker.service.group.core.GroupEffect.SendMessage));
                                    effects.get(true).forEach(this::deliver);
                                    inFlight = new CoordinatorShard.Result<>() {
                                        public java.util.List<R> records() { return records; }
                                        public java.util.List<F> onCommitted(CoordinatorTimestamp t) {
                                            return effects.get(false);
                                        }
                                    };
                                    """)
                            .withLikelySeed(3),
                    // KAFKA-14505.
                    inGroup(
                                    "a group with a pending offset expires",
                                    "X1 X2 X4 X6",
                                    "Group",
                                    "hasNoState() || hasPendingOffsets()",
                                    "hasNoState() || false")
                            .withLikelySeed(23),
                    inGroup(
                                    "the offset whose commit ends last wins, not the one that was"
                                            + " sent last",
                                    "X10",
                                    "PartitionOffsets",
                                    "ended.isSuperseded() && committed != null",
                                    "false")
                            .withLikelySeed(4),
                    // KIP-447.
                    inGroup(
                                    "a partition with a pending offset is assigned to its next"
                                            + " member",
                                    "X6",
                                    "AssignmentReconciler",
                                    "!contents.isPending(partition)",
                                    "true")
                            .withLikelySeed(122),
                    // Redpanda 18248. In the current protocol, a transaction without batches has no
                    // state.
                    inTransaction(
                                    "a legacy transaction without batches never times out",
                                    "H",
                                    "LegacyProtocol",
                                    "decisions.restartTimeout();",
                                    "decisions.state();")
                            .withLikelySeed(21),
                    inTransaction(
                                    "a release names the leader epoch instead of the registration",
                                    "X1 H",
                                    "ParticipantSet",
                                    "participant.registration.compareTo(message.registration()) >"
                                            + " 0",
                                    "participant.registration.leaderEpoch() >"
                                            + " message.registration().leaderEpoch()")
                            .withLikelySeed(28),
                    inTransaction(
                                    "an initialization does not wait for earlier outcomes",
                                    "S",
                                    "TransactionalIdCoordinator",
                                    "boolean isReady = participants.areOutcomesVisible(state())",
                                    "boolean isReady = true")
                            .withLikelySeed(17),
                    inReplica(
                                    "a new leader reports a last stable offset at once",
                                    "S",
                                    "status/ReplicaStateSnapshot",
                                    "&& areTransactionsRecovered",
                                    "&& true")
                            .withLikelySeed(79),
                    inCoordinator(
                                    "participants receive outcomes that are not committed yet",
                                    "X1 X2 X4",
                                    "ShardRuntime",
                                    "inFlight = result;",
                                    """
                                    var effects = result.onCommitted(time).stream()
                                        .collect(java.util.stream.Collectors.partitioningBy(it ->
                                            it instanceof dev.weir.broker.service.transaction.core.TransactionEffect.Send));
                                    effects.get(true).forEach(this::deliver);
                                    inFlight = new CoordinatorShard.Result<>() {
                                        public java.util.List<R> records() { return records; }
                                        public java.util.List<F> onCommitted(CoordinatorTimestamp t) {
                                            return effects.get(false);
                                        }
                                    };
                                    """)
                            .withLikelySeed(2));

    /// Further mutations, which run with `-Dsim.mutations=all`.
    static final List<Mutation> RARE =
            List.of(
                    // Redpanda 7143.
                    inLog(
                                    "compaction passes the last stable offset",
                                    "X2 X9 X3 X7",
                                    "LogCleanupPlanner",
                                    "producers.stableOffset(limitOffset)",
                                    "limitOffset")
                            .withLikelySeed(2),
                    inTransaction(
                                    "a delayed EndTxn of a legacy client ends its next transaction",
                                    "X1 X2 X4",
                                    "LegacyProtocol",
                                    "!delayedRequests.admit(end.connection())",
                                    "false")
                            .withLikelySeed(239),
                    inTransaction(
                                    "a legacy transaction begins before the last outcome is"
                                            + " acknowledged",
                                    "X8 X1 X2",
                                    "LegacyProtocol",
                                    "} else if (!state().hasLegacyOutcome()) { addParticipants",
                                    "} else if (true) { addParticipants")
                            .withLikelySeed(3),
                    inTransaction(
                                    "a new producer id starts at epoch 0",
                                    "K",
                                    "TransactionDecisions",
                                    "context.newProducerId(owner), (short) 1",
                                    "context.newProducerId(owner), (short) 0")
                            .withLikelySeed(2),
                    inReplica(
                                    "a grant admits the writes of any transactional id",
                                    "P",
                                    "transaction/ProducerParticipation",
                                    "!grant.transactionalId().equals(next.transactionalId())",
                                    "false")
                            .withLikelySeed(2),
                    inReplica(
                                    "a grant outlives the last epoch of its producer id",
                                    "P",
                                    "transaction/ProducerParticipation",
                                    "!(isCurrentId && run.isCommitted()",
                                    "!(true && run.isCommitted()")
                            .withLikelySeed(5),
                    inTransaction(
                                    "an instance that was fenced can initialize again",
                                    "X5 H",
                                    "TransactionalIdCoordinator",
                                    "previous != null && isBehind && !state().isEarlier",
                                    "previous != null && false && !state().isEarlier")
                            .withLikelySeed(2));

    private TransactionMutations() {}
}
