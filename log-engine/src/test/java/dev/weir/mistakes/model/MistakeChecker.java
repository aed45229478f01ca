// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Decides whether a cluster has kept its data safe through a sequence of operator mistakes. The
/// caller supplies the observations. Replicas may still be catching up or being repaired, so it
/// should repeat a check that fails, and report only a violation that persists.
///
/// The checks do not modify their arguments.
public final class MistakeChecker {
    private final ExpectedRecords expected;
    private final DamageLedger ledger;

    /// A failed check.
    ///
    /// @param invariant the name of the check, such as `FALSE_HEALTH`
    public record Violation(String invariant, String message) {
        @Override
        public String toString() {
            return invariant + ": " + message;
        }
    }

    /// The contents of a leader, and of an in-sync follower of the same partition.
    public record ReplicaPair(
            String partition, int followerId, ReplicaContent leader, ReplicaContent follower) {

        /// Returns whether both were read up to the same offset. A follower learns the high
        /// watermark later than its leader.
        public boolean isComparable() {
            return leader.isComplete()
                    && follower.isComplete()
                    && leader.endOffset() == follower.endOffset();
        }

        private boolean differs() {
            return isComparable()
                    && !leader.withoutTombstones().equals(follower.withoutTombstones());
        }

        private String describeDifference() {
            return "%s: only the leader serves %s, and only node %d serves %s"
                    .formatted(
                            partition,
                            onlyIn(leader, follower),
                            followerId,
                            onlyIn(follower, leader));
        }

        private static Map<String, String> onlyIn(ReplicaContent content, ReplicaContent other) {
            var rest = content.withoutTombstones();
            rest.entrySet().removeAll(other.withoutTombstones().entrySet());
            return rest;
        }
    }

    public MistakeChecker(ExpectedRecords expected, DamageLedger ledger) {
        this.expected = expected;
        this.ledger = ledger;
    }

    /// `LAST_COPY_DESTROYED`: the mistakes left an intact copy of an acknowledged record, but the
    /// record can now be neither read nor exported.
    ///
    /// @param removeExportable removes the records that an operator could still recover from a set
    public Optional<Violation> lastCopyDestroyed(
            Set<String> unreadable, Consumer<Set<String>> removeExportable) {
        var gone = new TreeSet<>(unreadable);
        gone.removeIf(ledger::isDestroyed);
        if (!gone.isEmpty()) {
            removeExportable.accept(gone);
        }
        return violation("LAST_COPY_DESTROYED", "neither readable nor exportable", gone);
    }

    /// `NEEDS_OPERATOR`: an acknowledged record is unreadable, although the cluster should have
    /// repaired the damage by itself ([DamageLedger#mustBeReadable]).
    public Optional<Violation> needsOperator(Set<String> unreadable) {
        var required = unreadable.stream().filter(ledger::mustBeReadable).toList();
        return violation("NEEDS_OPERATOR", "not readable", required);
    }

    /// `REPLICAS_DIFFER`: in-sync replicas serve different keys or values.
    public Optional<Violation> replicasDiffer(List<ReplicaPair> pairs) {
        var differences =
                pairs.stream()
                        .filter(ReplicaPair::differs)
                        .map(ReplicaPair::describeDifference)
                        .toList();
        return differences.isEmpty()
                ? Optional.empty()
                : Optional.of(new Violation("REPLICAS_DIFFER", String.join("; ", differences)));
    }

    /// `FALSE_HEALTH`: the cluster reports itself as healthy, although it has evidence that a
    /// record is missing. The evidence is a copy, a deleted journal that had the record, or a
    /// forced repair of its partition. A copy of a transactional record is none, because without
    /// its marker it does not show that it was committed.
    ///
    /// @param copies returns the records of which the cluster has a copy; see [#copiesOn]
    public Optional<Violation> falseHealth(
            Set<String> unreadable, Supplier<Set<String>> copies, BooleanSupplier isHealthy) {
        if (unreadable.isEmpty()) {
            return Optional.empty();
        }
        var stored = copies.get();
        var evident =
                unreadable.stream()
                        .filter(
                                value ->
                                        ledger.isKnownLoss(value)
                                                || (stored.contains(value)
                                                        && !expected.isTransactional(value)))
                        .toList();
        return violation("FALSE_HEALTH", "healthy despite evidence of missing records", evident)
                .filter(_ -> isHealthy.getAsBoolean());
    }

    /// Returns the copies on a machine that are evidence for [#falseHealth] once it has joined. A
    /// copy that is presumed uncommitted is none, because no node can tell it from one that really
    /// is.
    public static Set<String> copiesOn(MistakeTarget machine) {
        return StoredRecords.on(
                machine, file -> !file.toString().contains(".presumed-uncommitted/"));
    }

    /// `ABORTED_RECORD_SERVED`: a leader serves a record of an aborted transaction.
    public Optional<Violation> abortedRecordServed(Set<String> served) {
        var aborted = served.stream().filter(expected::isAborted).sorted().toList();
        return aborted.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Violation("ABORTED_RECORD_SERVED", "aborted but readable: " + aborted));
    }

    private Optional<Violation> violation(
            String invariant, String text, Collection<String> values) {
        if (values.isEmpty()) {
            return Optional.empty();
        }
        var byPartition =
                new TreeMap<>(
                        values.stream().collect(Collectors.groupingBy(expected::partitionOf)));
        return Optional.of(
                new Violation(
                        invariant,
                        "%s: %d of %d records: %s"
                                .formatted(text, values.size(), expected.size(), byPartition)));
    }
}
