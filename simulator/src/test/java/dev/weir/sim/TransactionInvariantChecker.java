// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.wire.GroupStateRecordCodec;
import dev.weir.broker.service.transaction.core.DecisionCause;
import dev.weir.broker.service.transaction.core.TransactionEffect;
import dev.weir.broker.service.transaction.core.TransactionEvent;
import dev.weir.broker.service.transaction.core.TransactionRecord;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.broker.service.transaction.core.TransactionState;
import dev.weir.broker.service.transaction.wire.TransactionRecordCodec;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Checks the invariants of a [TransactionSimulation]. A transaction's markers, its consumer
/// offsets and the responses to its client must all show the same outcome.
///
/// Below, an *instance* is one run of a producer application; successive instances use the same
/// transactional id. An *identity* is a producer id and epoch. The labels name the invariants in
/// failure messages.
///
/// - X1: readers see every acknowledged batch and consumer offset of a committed transaction.
/// - X2: readers see nothing of an open or aborted transaction, on any replica.
/// - X3: the last stable offset matches the value computed from the log and the high watermark, and
///   never decreases.
/// - X4: a client is told the true outcome of its transaction, and never by a coordinator that has
///   been replaced. A transaction commits only if the client requested it and the coordinator has
///   durably stored the decision.
/// - X5: once a new instance has received its identity, new commit requests of earlier instances
///   fail.
/// - X6: the members of a group commit the results of each input record exactly once.
/// - X7: the transactions that a log tracks as open match those found by replaying the whole log.
/// - X8: a producer has at most one open transaction per partition, and adds nothing to a
///   transaction that has ended.
/// - X9: compaction keeps the last committed record of each key.
/// - X10: if several consumer offsets are committed for a partition, the last one sent takes
///   effect.
/// - S: once a transactional id has been initialized again, its earlier committed transactions no
///   longer hold back the last stable offset.
/// - K: only a transactional id that is new or has expired gets epoch 0.
/// - P: a write, commit or abort is accepted only with an identity that belongs to its
///   transactional id.
/// - H: an instance is fenced only by another instance. Once fault injection stops, every
///   transaction ends, every outcome is acknowledged, and every transactional id can commit again.
final class TransactionInvariantChecker {

    private static final TransactionRecordCodec STATE_CODEC = new TransactionRecordCodec();
    private static final GroupStateRecordCodec GROUP_CODEC = new GroupStateRecordCodec();

    /// The observations about one transactional id.
    private static final class IdHistory {

        /// The last committed state; null if the id does not exist.
        @Nullable TransactionState state;

        /// All producer ids up to this one have expired.
        long expiredProducerId = -1;

        /// The highest identity in a response of a coordinator.
        @Nullable ProducerIdentity assigned;

        /// The highest identity that an application has received from an initialization.
        @Nullable ProducerIdentity initialized;

        /// The first identity of the newest instance that has received one.
        @Nullable ProducerIdentity newestInstance;

        /// The call id of the last request for a new instance that reached a node.
        long lastNewInstanceCall;

        /// The call id of the request that created each instance, by its first identity.
        final Map<ProducerIdentity, Long> instanceCalls = new HashMap<>();
    }

    private final TransactionSimulation simulation;
    private final TransactionCounters counters;
    private final TransactionReplicaChecker replicas;
    private final CommittedGroupOffsets offsets;
    private final Map<TopicIdPartition, CommittedTransactionLog> logs = new HashMap<>();
    private final Map<String, IdHistory> ids = new TreeMap<>();
    private final List<SimTransaction> transactions = new ArrayList<>();

    /// The ids of the calls in which a fenced instance has tried to initialize again.
    private final Set<Long> fencedCalls = new HashSet<>();

    /// For each call, the latest leader epoch that had committed in its shard when it arrived.
    private final Map<Long, Integer> requiredEpochs = new HashMap<>();

    private final Map<TopicIdPartition, Integer> committedLeaderEpochs = new HashMap<>();
    private int maxStateRecordBytes;
    private @Nullable InvariantViolation violation;

    TransactionInvariantChecker(TransactionSimulation simulation) {
        this.simulation = simulation;
        this.counters = simulation.counters();
        this.replicas = new TransactionReplicaChecker(simulation, this);
        this.offsets = new CommittedGroupOffsets(simulation);
    }

    TransactionReplicaChecker replicas() {
        return replicas;
    }

    CommittedTransactionLog log(TopicIdPartition partition) {
        return logs.computeIfAbsent(
                partition, _ -> new CommittedTransactionLog(simulation, partition));
    }

    /// Returns the size of the largest value in `__transaction_state` so far.
    int maxStateRecordBytes() {
        return maxStateRecordBytes;
    }

    private IdHistory history(String transactionalId) {
        return ids.computeIfAbsent(transactionalId, _ -> new IdHistory());
    }

    // ---- violations

    @Nullable InvariantViolation violation() {
        return violation;
    }

    /// Records a violation, which ends the run after the current event.
    void fail(String invariant, String message) {
        onUnexpectedException(this, new InvariantViolation(invariant, message));
    }

    void onUnexpectedException(Object source, Throwable failure) {
        if (violation == null) {
            violation =
                    failure instanceof InvariantViolation known
                            ? known
                            : new InvariantViolation("BROKEN", source + ": " + failure, failure);
        }
    }

    /// Runs a check in a callback of production code, which would swallow its exceptions.
    void guard(Runnable check) {
        try {
            check.run();
        } catch (RuntimeException | InvariantViolation e) {
            onUnexpectedException("check", e);
        }
    }

    // ---- outcomes

    SimTransaction newTransaction(
            String transactionalId,
            ProducerIdentity identity,
            ProducerIdentity instance,
            boolean isLegacy) {
        var transaction =
                new SimTransaction(
                        transactions.size() + 1, transactionalId, identity, instance, isLegacy);
        transactions.add(transaction);
        return transaction;
    }

    /// Returns the transaction whose number was found in a log.
    SimTransaction transaction(int number) {
        if (number == SimTransaction.FORBIDDEN) {
            throw new InvariantViolation("P", "a write of the misbehaving client is stored");
        }
        return transactions.get(number - 1);
    }

    /// Called when a client receives the acknowledgement of a batch, and so may commit it.
    void onBatchAcknowledged(SimTransaction transaction, int index) {
        transaction.acknowledgedBatches.set(index);
        if (!transaction.storedBatches.get(index)) {
            throw new InvariantViolation(
                    "X1",
                    "batch "
                            + index
                            + " of "
                            + transaction
                            + " is acknowledged, but not replicated");
        }
    }

    /// Called before a client sends a commit.
    void onCommitRequested(SimTransaction transaction) {
        var newest = history(transaction.transactionalId).newestInstance;
        if (!transaction.isCommitRequested
                && transaction.hasWrites
                && newest != null
                && newest.compareTo(transaction.instance) > 0) {
            forbidCommit(
                    transaction, "X5", "its commit was requested after a new instance had started");
        }
        transaction.isCommitRequested = true;
    }

    /// Called when a current leader reports a last stable offset at the start of a transaction.
    void onReadersBlocked(
            SimTransaction transaction, CommittedTransactionLog log, SimTransactionNode node) {
        var initialized = history(transaction.transactionalId).initialized;
        if (initialized != null
                && initialized.compareTo(transaction.identity) > 0
                && transaction.violationIfCommitted == null) {
            forbidCommit(
                    transaction,
                    "S",
                    "it blocked the readers of %s on %s at %d ms, after its id was initialized again"
                            .formatted(log, node, simulation.engine().nowMs()));
        }
    }

    private void forbidCommit(SimTransaction transaction, String invariant, String reason) {
        transaction.violationIfCommitted =
                new InvariantViolation(invariant, transaction + " is committed, but " + reason);
        if (Boolean.TRUE.equals(transaction.isCommitted)) {
            throw transaction.violationIfCommitted;
        }
    }

    /// Called when a participant has durably ended a transaction.
    void onOutcomeStored(SimTransaction transaction, boolean isCommitted, String evidence) {
        onOutcome(transaction, isCommitted, evidence, isCommitted ? "X2" : "X1");
        var state = history(transaction.transactionalId).state;
        if (isCommitted
                && !transaction.isLegacy
                && state != null
                && state.identity().equals(transaction.identity)) {
            throw new InvariantViolation(
                    "X4",
                    transaction
                            + " is committed according to "
                            + evidence
                            + ", before its decision is");
        }
    }

    /// Checks that no offset is still pending when its commit is acknowledged, because the
    /// transaction coordinator may then forget the outcome. It keeps it after a provisional
    /// acknowledgement.
    void onGroupsAcknowledge(TransactionMessage.Acknowledgement message) {
        if (message.isProvisional()) {
            return;
        }
        int leaderEpoch = simulation.controller().state(message.participant()).leaderEpoch();
        for (var transaction : offsets.pendingTransactions().toList()) {
            var state = history(transaction.transactionalId).state;
            if (state == null
                    || transaction.isLegacy
                    || state.identity().producerId() != message.producerId()
                    || message.registration().leaderEpoch() != leaderEpoch) {
                continue;
            }
            var identity = transaction.identity;
            for (var run : state.outcomes()) {
                if (run.isCommitted()
                        && run.sequence() <= message.sequence()
                        && run.covers(identity.producerId(), identity.epoch())) {
                    fail(
                            "X1",
                            "the commit of "
                                    + transaction
                                    + " is acknowledged while its offset is pending");
                }
            }
        }
    }

    /// Called when a client learns the outcome of its transaction.
    void onOutcomeReported(SimTransaction transaction, boolean isCommitted) {
        // A legacy client cannot name an empty transaction, whose outcome does not matter.
        if (transaction.hasWrites) {
            onOutcome(transaction, isCommitted, "the response to its client", "X4");
        }
    }

    private void onOutcome(
            SimTransaction transaction, boolean isCommitted, String evidence, String invariant) {
        var outcome = isCommitted ? " is committed" : " is aborted";
        if (simulation.engine().isTracing()) {
            simulation.engine().trace(transaction + outcome + " according to " + evidence);
        }
        if (transaction.isCommitted == null) {
            transaction.isCommitted = isCommitted;
            transaction.evidence = evidence;
            counters.commits += isCommitted ? 1 : 0;
            counters.aborts += isCommitted ? 0 : 1;
            counters.legacyCommits += isCommitted && transaction.isLegacy ? 1 : 0;
        }
        if (transaction.isCommitted != isCommitted) {
            throw new InvariantViolation(
                    invariant,
                    transaction
                            + outcome
                            + " according to "
                            + evidence
                            + ", but not according to "
                            + transaction.evidence);
        }
        if (isCommitted && !transaction.isCommitRequested) {
            throw new InvariantViolation(
                    invariant,
                    transaction + outcome + " without a request, according to " + evidence);
        }
        if (isCommitted && transaction.violationIfCommitted != null) {
            throw transaction.violationIfCommitted;
        }
    }

    // ---- identities

    /// Called when a client's request reaches a node. Call ids increase in this order.
    void onRequest(TransactionEvent.Request request) {
        var shard = simulation.shardOf(request.transactionalId());
        requiredEpochs.put(request.callId(), committedLeaderEpochs.getOrDefault(shard, -1));
        if (request instanceof TransactionEvent.Init init) {
            var history = history(init.transactionalId());
            var newest = history.newestInstance;
            if (init.previous().isEmpty()) {
                history.lastNewInstanceCall = init.callId();
            } else if (newest != null && init.previous().get().compareTo(newest) < 0) {
                fencedCalls.add(init.callId());
            }
        }
    }

    /// Called when a coordinator responds, whether or not its client still waits.
    void onResponse(
            SimTransactionNode node, TransactionEvent.Request request, TransactionResult result) {
        if (simulation.engine().isTracing()) {
            simulation
                    .engine()
                    .trace(
                            node
                                    + " responds to call "
                                    + request.callId()
                                    + ": "
                                    + simulation.describe(result));
        }
        boolean isFinal =
                !(result instanceof TransactionResult.Retry
                        || result instanceof TransactionResult.Overloaded);
        // A call may have waited for a newer shard than the node had when it arrived.
        int shardEpoch = node.shardEpoch(simulation.shardOf(request.transactionalId()));
        if (isFinal && shardEpoch < requiredEpochs.getOrDefault(request.callId(), -1)) {
            fail("X4", node + " is no longer the coordinator, but responds " + result);
        }
        if (!(request instanceof TransactionEvent.Init init
                && result instanceof TransactionResult.Initialized(var identity))) {
            return;
        }
        var history = history(init.transactionalId());
        var before = history.assigned;
        // A deposed coordinator may still deliver the response for a first identity that it has
        // committed.
        boolean hadOtherId =
                before != null
                        && before.producerId() < identity.producerId()
                        && before.producerId() > history.expiredProducerId;
        if (identity.epoch() == 0 && hadOtherId) {
            fail("K", init.transactionalId() + " gets " + identity + " after " + before);
        }
        history.assigned = max(before, identity);
        boolean isNewInstance = init.previous().isEmpty() || identity.epoch() == 0;
        if (!isNewInstance && fencedCalls.contains(init.callId())) {
            fail("X5", "a fenced instance of " + init.transactionalId() + " gets " + identity);
        }
        if (isNewInstance && history.instanceCalls.put(identity, init.callId()) != null) {
            fail("X5", "two instances of " + init.transactionalId() + " get " + identity);
        }
    }

    /// Called when an application receives an identity from an initialization.
    ///
    /// @param instance the first identity of its instance
    void onInitialized(
            String transactionalId, ProducerIdentity instance, ProducerIdentity identity) {
        var history = history(transactionalId);
        history.initialized = max(history.initialized, identity);
        history.newestInstance = max(history.newestInstance, instance);
    }

    /// Called when an application gives up because its identity is not valid.
    void onFenced(
            String transactionalId,
            @Nullable ProducerIdentity instance,
            @Nullable ProducerIdentity identity,
            TransactionResult result) {
        counters.fencedInstances++;
        var history = history(transactionalId);
        if (instance == null || identity == null) {
            throw new InvariantViolation(
                    "H", "a new instance of " + transactionalId + " gets " + result);
        }
        var state = history.state;
        boolean isReplaced = history.lastNewInstanceCall > history.instanceCalls.get(instance);
        // The coordinator remembers only two producer ids.
        boolean isForgotten =
                state == null
                        || (identity.producerId() != state.identity().producerId()
                                && identity.producerId() != state.previousProducerId());
        if (!isReplaced && !isForgotten) {
            throw new InvariantViolation(
                    "H",
                    "the only instance of "
                            + transactionalId
                            + " gets "
                            + result
                            + " with "
                            + identity);
        }
    }

    void onDecided(TransactionEffect.Decided decided) {
        if (simulation.engine().isTracing()) {
            simulation.engine().trace(simulation.describe(decided));
        }
        counters.unrequestedAborts += decided.cause() == DecisionCause.TIMED_OUT ? 1 : 0;
    }

    private static ProducerIdentity max(@Nullable ProducerIdentity a, ProducerIdentity b) {
        return a == null || a.compareTo(b) < 0 ? b : a;
    }

    // ---- logs

    /// Called for each batch of each partition when it is committed, in order.
    void onCommitted(TopicIdPartition partition, RecordBatch batch) {
        simulation.engine().mix(batch.crc());
        committedLeaderEpochs.put(partition, batch.leaderEpoch());
        if (simulation.dataPartitions().contains(partition)) {
            log(partition).append(batch);
            return;
        }
        try (var records = RecordReader.open(batch)) {
            while (records.hasNext()) {
                var record = records.next();
                var key = Objects.requireNonNull(record.key());
                var value = record.value();
                if (partition.equals(TransactionSimulation.GROUPS_PARTITION)) {
                    offsets.append(GROUP_CODEC.decode(key, value).record());
                } else {
                    maxStateRecordBytes =
                            Math.max(maxStateRecordBytes, value == null ? 0 : value.remaining());
                    onStateRecord(STATE_CODEC.decode(key, value).record());
                }
            }
        } catch (IOException e) {
            throw new InvariantViolation("BROKEN", e.toString(), e);
        }
    }

    private void onStateRecord(TransactionRecord record) {
        if (!(record.key() instanceof TransactionRecord.StateKey(var transactionalId))) {
            return;
        }
        var history = history(transactionalId);
        var before = history.state;
        var state = record instanceof TransactionRecord.StateSaved(var saved) ? saved : null;
        history.state = state;
        if (state == null) {
            history.expiredProducerId = Long.MAX_VALUE;
        } else if (state.previousProducerId() < 0) {
            // The id is new. Its last state may have expired before it was written.
            history.expiredProducerId = state.identity().producerId() - 1;
        }
        if (before == null) {
            return;
        }
        boolean hasNewProducerId =
                state != null && state.identity().producerId() != before.identity().producerId();
        boolean mayHaveExpired =
                simulation.wallMs() - before.lastUsedMs() >= simulation.plan().idExpirationMs();
        // A tombstone is not written if the id is created again before the next append.
        if (state == null || (hasNewProducerId && state.previousProducerId() < 0)) {
            counters.expiredIds++;

            if (!mayHaveExpired) {
                throw new InvariantViolation(
                        "K", transactionalId + " is deleted before it has expired");
            }
            return;
        }
        if (mayHaveExpired && state.previousProducerId() > before.identity().producerId()) {
            // A new id can exhaust its first producer id before its first state is written.
            history.expiredProducerId = before.identity().producerId();
        }
        counters.producerIdChanges += hasNewProducerId ? 1 : 0;
        var legacy = SimTransactionalProducer.Protocol.LEGACY.name();
        counters.protocolChanges +=
                before.instance().client().equals(legacy)
                                != state.instance().client().equals(legacy)
                        ? 1
                        : 0;
    }

    // ---- the end of a run

    /// Returns something that has yet to finish, if there is anything.
    Optional<String> findUnfinishedWork() {
        for (var application : simulation.applications()) {
            if (application.isBusy()) {
                return Optional.of(application + " cannot finish its transaction");
            }
        }
        for (var partition : simulation.partitions()) {
            var work = replicas.findUnfinishedWork(partition);
            if (work.isPresent()) {
                return work;
            }
        }
        return offsets.pendingTransactions()
                .findFirst()
                .map(it -> it + " has a pending offset")
                .or(this::findUnfinishedId);
    }

    private Optional<String> findUnfinishedId() {
        var futures =
                simulation.nodes().stream().map(SimTransactionNode::transactionalIds).toList();
        simulation.runUntil(simulation.engine().nowMs());
        for (var future : futures) {
            var snapshots = future.getNow(Optional.empty());
            if (snapshots.isEmpty()) {
                return Optional.of("a coordinator is not loaded");
            }
            for (var snapshot : snapshots.get()) {
                if (snapshot.state().phase() == TransactionState.Phase.LEGACY_OPEN
                        || !snapshot.unacknowledged().isEmpty()) {
                    return Optional.of(
                            "the coordinator has not finished " + simulation.describe(snapshot));
                }
            }
        }
        return Optional.empty();
    }

    /// Checks that the participants have all writes of the committed transactions.
    void checkFinalState() {
        for (var transaction : transactions) {
            boolean isComplete =
                    transaction.storedBatches.equals(transaction.acknowledgedBatches)
                            && transaction.isOffsetAcknowledged == transaction.hasOffsetEnded;
            if (Boolean.TRUE.equals(transaction.isCommitted) && !isComplete) {
                throw new InvariantViolation(
                        "X1",
                        "%s is committed, but a write is missing: batches %s are acknowledged, %s are stored"
                                .formatted(
                                        transaction,
                                        transaction.acknowledgedBatches,
                                        transaction.storedBatches));
            }
        }
    }
}
