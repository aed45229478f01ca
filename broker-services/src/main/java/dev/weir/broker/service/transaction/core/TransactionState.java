// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ProducerIdentity;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The durable state of one transactional id, apart from the partitions and groups in its
/// transactions, which [ParticipantSet] tracks.
///
/// @param identity the producer id and epoch with which the producer writes now
/// @param previousProducerId the producer id that was last replaced because its epochs ran out, or
///   -1
/// @param decisionCount the number of transactions that have ended
/// @param outcomes the commits and aborts that some partition or group has not acknowledged, oldest
///   first
/// @param lastEnd the last commit or abort that a client requested, kept to answer a retry of that
///   request
/// @param lastUsedMs the time of the client's last change, in milliseconds since the Unix epoch
public record TransactionState(
        String transactionalId,
        ProducerIdentity identity,
        long previousProducerId,
        ProducerInstance instance,
        Phase phase,
        long decisionCount,
        List<OutcomeRun> outcomes,
        Optional<LastEnd> lastEnd,
        long lastUsedMs) {

    private static final List<Phase> PHASES = List.of(Phase.values());

    /// The protocol that the instance uses, which its first action after initializing determines.
    public enum Phase {
        /// Nothing has been written since the last initialization.
        UNUSED,
        /// Each transaction has its own epoch, and begins with its first write (KIP-890 part 2).
        EPOCH_PER_TRANSACTION,
        /// A legacy client is between two transactions.
        LEGACY_IDLE,
        /// A legacy client has added participants to a transaction.
        LEGACY_OPEN,
        /// The transaction of a legacy client was aborted, and the client has yet to abort it too.
        LEGACY_ABORTED;

        boolean isLegacy() {
            return this != UNUSED && this != EPOCH_PER_TRANSACTION;
        }
    }

    /// A requested end of a transaction, and its response.
    ///
    /// @param next the identity for the following transaction
    public record LastEnd(ProducerIdentity identity, boolean isCommitted, ProducerIdentity next) {}

    /// Returns the state of an id that has never been used.
    static TransactionState initial(String transactionalId, ProducerInstance instance) {
        return new TransactionState(
                transactionalId,
                instance.firstIdentity(),
                -1,
                instance,
                Phase.UNUSED,
                0,
                List.of(),
                Optional.empty(),
                instance.startedMs());
    }

    /// Returns a placeholder for an id of which only participants have been replayed. In a
    /// compacted log, they usually precede the state.
    static TransactionState missing(String transactionalId) {
        return initial(
                transactionalId,
                new ProducerInstance(
                        new ProducerIdentity(-1, (short) 0), 0, Optional.empty(), "", 0));
    }

    boolean isMissing() {
        return identity.producerId() < 0;
    }

    /// Returns whether `other` is an earlier identity of the current instance.
    boolean isEarlierIdentityOfInstance(ProducerIdentity other) {
        return hasUsed(other.producerId())
                && other.compareTo(instance.firstIdentity()) >= 0
                && other.compareTo(identity) < 0;
    }

    /// Returns whether a producer id is the current or the previous one.
    boolean hasUsed(long producerId) {
        return producerId >= 0
                && (producerId == identity.producerId() || producerId == previousProducerId);
    }

    /// Returns the producer ids about which a participant may still send a message.
    Set<Long> producerIds() {
        var ids = new HashSet<Long>();
        ids.add(identity.producerId());
        if (previousProducerId >= 0) {
            ids.add(previousProducerId);
        }
        outcomes.forEach(run -> ids.add(run.producerId()));
        return ids;
    }

    /// Returns the state after the current transaction has ended.
    ///
    /// @param next the next identity; the current one for a legacy client that keeps its epoch
    TransactionState withDecision(boolean isCommitted, ProducerIdentity next) {
        long producerId = identity.producerId();
        short epoch = identity.epoch();
        boolean keepsEpoch = next.equals(identity);
        var runs = new ArrayList<>(outcomes);
        short firstEpoch = epoch;
        if (!keepsEpoch && !runs.isEmpty() && isContinuedBy(runs.getLast(), isCommitted)) {
            firstEpoch = runs.removeLast().firstEpoch();
        }
        runs.add(
                new OutcomeRun(
                        producerId, firstEpoch, epoch, isCommitted, decisionCount + 1, keepsEpoch));
        long previous = next.producerId() == producerId ? previousProducerId : producerId;
        return new TransactionState(
                transactionalId,
                next,
                previous,
                instance,
                phase,
                decisionCount + 1,
                List.copyOf(runs),
                lastEnd,
                lastUsedMs);
    }

    private boolean isContinuedBy(OutcomeRun run, boolean isCommitted) {
        return !run.keepsEpoch()
                && run.isCommitted() == isCommitted
                && run.covers(identity.producerId(), identity.epoch() - 1);
    }

    /// Returns whether a participant has yet to acknowledge an outcome that did not end its epoch.
    boolean hasLegacyOutcome() {
        return outcomes.stream().anyMatch(OutcomeRun::keepsEpoch);
    }

    /// Returns the outcomes with a decision after `sequence`.
    List<OutcomeRun> outcomesAfter(long sequence) {
        int from = 0;
        while (from < outcomes.size() && outcomes.get(from).sequence() <= sequence) {
            from++;
        }
        return from == 0 ? outcomes : List.copyOf(outcomes.subList(from, outcomes.size()));
    }

    TransactionState withOutcomes(List<OutcomeRun> runs) {
        return new TransactionState(
                transactionalId,
                identity,
                previousProducerId,
                instance,
                phase,
                decisionCount,
                runs,
                lastEnd,
                lastUsedMs);
    }

    TransactionState withInstance(ProducerInstance next) {
        return new TransactionState(
                transactionalId,
                identity,
                previousProducerId,
                next,
                phase,
                decisionCount,
                outcomes,
                lastEnd,
                lastUsedMs);
    }

    TransactionState withPhase(Phase next) {
        return new TransactionState(
                transactionalId,
                identity,
                previousProducerId,
                instance,
                next,
                decisionCount,
                outcomes,
                lastEnd,
                lastUsedMs);
    }

    TransactionState withLastEnd(Optional<LastEnd> end) {
        return new TransactionState(
                transactionalId,
                identity,
                previousProducerId,
                instance,
                phase,
                decisionCount,
                outcomes,
                end,
                lastUsedMs);
    }

    TransactionState usedAt(long wallMs) {
        return new TransactionState(
                transactionalId,
                identity,
                previousProducerId,
                instance,
                phase,
                decisionCount,
                outcomes,
                lastEnd,
                wallMs);
    }

    /// Writes all components that are not parameters of [#unpack].
    void pack(PackedFields out) {
        long producerId = identity.producerId();
        out.writeLong(producerId);
        out.writeLong(identity.epoch());
        out.writeIdentity(producerId, instance.firstIdentity());
        out.writeLong(instance.timeoutMs());
        out.writeOptional(instance.owner(), out::writeUuid);
        out.writeLong(lastUsedMs - instance.startedMs());
        out.writeLong(outcomes.size());
        for (var run : outcomes) {
            out.writeLongOr(producerId, run.producerId());
            out.writeLong(run.firstEpoch());
            out.writeLong(run.lastEpoch());
            out.writeBoolean(run.isCommitted());
            out.writeLong(run.sequence());
            out.writeBoolean(run.keepsEpoch());
        }
        out.writeLong(previousProducerId);
        out.writeLong(PHASES.indexOf(phase));
        out.writeLong(decisionCount);
        out.writeOptional(
                lastEnd,
                end -> {
                    out.writeIdentity(producerId, end.identity());
                    out.writeBoolean(end.isCommitted());
                    out.writeIdentity(producerId, end.next());
                });
    }

    static TransactionState unpack(
            PackedFields in,
            String transactionalId,
            String client,
            ResourceOwner owner,
            long lastUsedMs) {
        long producerId = in.readLong();
        var identity = new ProducerIdentity(producerId, (short) in.readLong());
        var instance =
                new ProducerInstance(
                        in.readIdentity(producerId),
                        in.readInt(),
                        in.readOptional(in::readUuid),
                        client,
                        lastUsedMs - in.readLong(),
                        owner);
        var runs = new OutcomeRun[in.readInt()];
        for (int i = 0; i < runs.length; i++) {
            runs[i] =
                    new OutcomeRun(
                            in.readLongOr(producerId),
                            (short) in.readLong(),
                            (short) in.readLong(),
                            in.readBoolean(),
                            in.readLong(),
                            in.readBoolean());
        }
        return new TransactionState(
                transactionalId,
                identity,
                in.readLong(),
                instance,
                PHASES.get(in.readInt()),
                in.readLong(),
                List.of(runs),
                in.readOptional(
                        () ->
                                new LastEnd(
                                        in.readIdentity(producerId),
                                        in.readBoolean(),
                                        in.readIdentity(producerId))),
                lastUsedMs);
    }
}
