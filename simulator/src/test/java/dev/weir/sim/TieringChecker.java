// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.RemoteLogState;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.controller.core.RemoteLogCommit;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.record.PartitionState;
import dev.weir.mistakes.model.StoredRecords;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.TierStatus;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.sim.TieringLedger.Guarantee;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;

/// Checks the invariants of a [TieringSimulation].
///
/// | Code | Violation |
/// |---|---|
/// | `OBJECT_MISSING` | The committed manifest refers to an object that does not exist. |
/// | `EARLY_DELETION` | An object is deleted before the grace period after its commit has ended. |
/// | `KEY_REWRITTEN` | A key has received two different contents. |
/// | `TWO_MANIFESTS` | A restore could not choose between two manifests of one version and epoch. |
/// | `STALE_COMMIT` | A commit came from an old epoch, or lowered the version or the end offset. |
/// | `WRONG_OUTCOME` | An uploaded transaction is open, or is listed with another outcome. |
/// | `TIERS_DIFFER` | The leader and the remote log have different records at an offset. |
/// | `RECORD_LOST` | A record that has neither expired nor been deleted lacks its [Guarantee]. |
/// | `RESURRECTED` | A deleted record is readable. |
/// | `NOT_HELD` | Before a recovery is acknowledged, an object is deleted or a read does not wait. |
/// | `STUCK` | After the faults, uploads, retention or replication do not finish. |
/// | `ORPHAN` | After the faults, an object that nothing refers to remains. |
final class TieringChecker {

    private final MistakeCluster cluster;
    private final TieringCounters counters;
    private final TieringLedger ledger;
    private final TieringBucket bucket;
    private final PartitionKeys keys;
    private final Set<RemoteLogCommit> proposed = new HashSet<>();
    private final Map<ObjectId, ObjectId> manifestsByVersionAndEpoch = new HashMap<>();

    /// The objects that must outlast the delay of their tombstone.
    private final Set<String> awaitingPurge = new HashSet<>();

    /// The time of the commit that has dropped each object.
    private final Map<String, Long> droppedMs = new HashMap<>();

    private final int deleteDelayMs;
    private PartitionState state;
    private TopicTieringConfig config;
    private TieringBucket.Contents committed = TieringBucket.Contents.none();
    private Set<String> deletedByLostHistory = Set.of();
    private boolean wasRolledBack;
    private boolean mayHaveLostMarkers;

    /// Whether the committed state is from before a rollback, so that its objects may be gone.
    private boolean isOutdated;

    TieringChecker(
            MistakeCluster cluster,
            TieringCounters counters,
            TieringLedger ledger,
            TieringBucket bucket,
            PartitionKeys keys,
            int deleteDelayMs) {
        this.deleteDelayMs = deleteDelayMs;
        this.cluster = cluster;
        this.counters = counters;
        this.ledger = ledger;
        this.bucket = bucket;
        this.keys = keys;
        state = cluster.image().topics().partition(keys.partition()).orElseThrow();
        config = configOf(cluster.image());
    }

    PartitionState state() {
        return state;
    }

    TopicTieringConfig config() {
        return config;
    }

    boolean wasRolledBack() {
        return wasRolledBack;
    }

    private TopicTieringConfig configOf(ClusterImage image) {
        return TopicTieringConfig.of(
                new ConfigResolver(image, 1, Map.of()), keys.partition().topicId());
    }

    void onProposed(RemoteLogCommit commit) {
        proposed.add(commit);
    }

    void onPut(String key) {
        if (wasRolledBack || !key.startsWith(keys.prefix(ObjectKind.MANIFEST))) {
            return;
        }
        var id = keys.parse(key).orElseThrow().id();
        var other =
                manifestsByVersionAndEpoch.put(new ObjectId(id.version(), id.leaderEpoch(), 0), id);
        if (other != null && !other.equals(id)) {
            throw new InvariantViolation("TWO_MANIFESTS", id + " and " + other);
        }
    }

    void onDelete(String key) {
        if ((!isOutdated && committed.keys().contains(key)) || awaitingPurge.contains(key)) {
            throw new InvariantViolation("OBJECT_MISSING", key + " is deleted while it is needed");
        }
        if (isRecoveryUnacknowledged()) {
            throw new InvariantViolation("NOT_HELD", key + " is deleted");
        }
        if (!wasRolledBack && droppedMs.containsKey(key)) {
            long ageMs = cluster.wallMs() - droppedMs.get(key);
            if (ageMs < deleteDelayMs) {
                throw new InvariantViolation("EARLY_DELETION", key + " after " + ageMs + " ms");
            }
            counters.delayedDeletions += deleteDelayMs > 0 ? 1 : 0;
        }
    }

    boolean isRecoveryUnacknowledged() {
        return wasRolledBack && RecoveryAcknowledgement.pendingEpoch(cluster.image()).isPresent();
    }

    /// Checks that the leader, if there is one, holds a read of the first offset that has left its
    /// disk.
    void checkReadsAreHeld() {
        var status = leaderStatus().orElse(null);
        if (status == null || status.localStartOffset() <= status.deletedEndOffset()) {
            return;
        }
        var process = cluster.leaderOf(keys.partition()).orElseThrow();
        process.remoteReader().setImage(process.applied());
        var params =
                new FetchParams(
                        status.deletedEndOffset(),
                        1,
                        OptionalInt.empty(),
                        false,
                        IsolationLevel.READ_UNCOMMITTED);
        var outcomes = new ArrayList<FetchOutcome>();
        process.threads().runNow(() -> leader().orElseThrow().fetch(params, outcomes::add));
        if (!(outcomes.getFirst() instanceof FetchOutcome.RemoteUnavailable(String reason)
                && reason.contains("quorum recovery"))) {
            throw new InvariantViolation("NOT_HELD", params + " ends with " + outcomes);
        }
        counters.heldReads++;
    }

    /// Records that the delay of a tombstone has passed.
    void onPurgeDue(long maxVersion) {
        awaitingPurge.removeIf(key -> keys.parse(key).orElseThrow().id().version() <= maxVersion);
    }

    /// Receives each image as soon as it is committed.
    void onImage(ClusterImage image) {
        ledger.expire(config, cluster.wallMs());
        var before = state;
        boolean wasEnabled = config.isEnabled();
        config = configOf(image);
        state = image.topics().partition(keys.partition()).orElse(before);
        if (wasEnabled && !config.isEnabled()) {
            onDisabled();
        }
        if (state.uncleanEpoch() > before.uncleanEpoch()) {
            counters.uncleanElections++;
            mayHaveLostMarkers = true;
            ledger.weaken(Guarantee.REPLICATED, Guarantee.KEPT);
        }
        if (!state.remoteLog().equals(before.remoteLog())) {
            onCommit(before.remoteLog(), state.remoteLog(), before.leaderEpoch());
        }
        if (state.leaderEpoch() > before.leaderEpoch()
                && leader().filter(it -> it.log().logEndOffset() < state.remoteLog().endOffset())
                        .isPresent()) {
            counters.divergedLeaders++;
        }
    }

    private void onDisabled() {
        if (!isOutdated) {
            awaitingPurge.addAll(committed.keys());
        }
        committed = TieringBucket.Contents.none();
        ledger.entries()
                .forEach(entry -> entry.isRemovable |= entry.guarantee != Guarantee.REPLICATED);
    }

    private void onCommit(RemoteLogState before, RemoteLogState next, int leaderEpoch) {
        if (cluster.engine().isTracing()) {
            cluster.trace(
                    "committed version %d: [%d, %d), last epoch %d"
                            .formatted(
                                    next.version(),
                                    next.startOffset(),
                                    next.endOffset(),
                                    next.lastLeaderEpoch()));
        }
        boolean isAdoption = !next.isEmpty() && next.manifestEpoch() != leaderEpoch;
        if (next.version() <= before.version()
                || (!next.isEmpty() && next.endOffset() < before.endOffset())
                || (config.isEnabled()
                        && !proposed.contains(
                                new RemoteLogCommit(
                                        keys.partition(), leaderEpoch, before.version(), next)))) {
            throw new InvariantViolation("STALE_COMMIT", next + " replaces " + before);
        }
        int lostBefore = committed.lostRanges();
        committed.keys().forEach(key -> droppedMs.put(key, cluster.wallMs()));
        committed = bucket.contents(keys, next);
        isOutdated = false;
        for (var key : committed.keys()) {
            if (!bucket.objects().containsKey(key) && !deletedByLostHistory.contains(key)) {
                throw new InvariantViolation(
                        "OBJECT_MISSING", key + " is committed after its deletion");
            }
        }
        committed.records().tailMap(before.endOffset()).values().forEach(this::onUploaded);
        counters.commits++;
        counters.adoptions += isAdoption ? 1 : 0;
        counters.commitsWithPages += committed.pages() > 0 ? 1 : 0;
        counters.lostRanges += Math.max(0, committed.lostRanges() - lostBefore);
        counters.emptiedLogs += next.isEmpty() && !before.isEmpty() ? 1 : 0;
        counters.expiries += !before.isEmpty() && next.startOffset() > before.startOffset() ? 1 : 0;
    }

    private void onUploaded(TieringBucket.Stored record) {
        var entry = ledger.entry(record.value());
        entry.onStored(record.offset(), Guarantee.UPLOADED);
        boolean isCorrect =
                switch (entry.outcome) {
                    case NOT_TRANSACTIONAL -> true;
                    case OPEN -> record.isAborted() && mayHaveLostMarkers;
                    case COMMITTED -> !record.isAborted() || mayHaveLostMarkers;
                    case ABORTED -> record.isAborted();
                };
        counters.abortedUploads += entry.outcome == TieringLedger.Outcome.ABORTED ? 1 : 0;
        if (!isCorrect) {
            throw new InvariantViolation("WRONG_OUTCOME", record + " is " + entry.outcome);
        }
    }

    /// Records that the metadata returns to an earlier image.
    ///
    /// After an unclean election, a single lost version looks like an upload that was never
    /// committed, so its records count as not uploaded. After more versions, the bucket must keep
    /// all records.
    void onRollback(ClusterImage image, boolean losesDisks) {
        ledger.expire(config, cluster.wallMs());
        var lost = state.remoteLog();
        state = image.topics().partition(keys.partition()).orElseThrow();
        config = configOf(image);
        var restored = state.remoteLog();
        committed = bucket.contents(keys, restored);
        wasRolledBack = true;
        mayHaveLostMarkers = true;
        isOutdated = !lost.equals(restored);
        awaitingPurge.clear();
        deletedByLostHistory = bucket.deletedKeys();
        for (var entry : ledger.entries()) {
            entry.isDeleted = false;
            boolean isUploaded =
                    entry.guarantee == Guarantee.UPLOADED
                            && (lost.version() > restored.version() + 1
                                    || entry.offset < restored.endOffset());
            if (!isUploaded && entry.guarantee != Guarantee.NONE) {
                entry.guarantee = losesDisks ? Guarantee.NONE : Guarantee.KEPT;
            }
        }
    }

    boolean hasUncommittedManifestBeforeUncleanElection() {
        return bucket.objects().keySet().stream()
                .filter(key -> key.startsWith(keys.prefix(ObjectKind.MANIFEST)))
                .map(key -> keys.parse(key).orElseThrow().id())
                .anyMatch(
                        id ->
                                id.version() > state.remoteLog().version()
                                        && id.leaderEpoch() < state.uncleanEpoch());
    }

    /// Deletes the manifests above the committed version, as an operator does after copying their
    /// records to another topic. Returns whether there was one.
    boolean discardNewerManifests() {
        // The finding can also name a manifest whose version an empty state has taken.
        long lastKept = state.remoteLog().version() - (state.remoteLog().isEmpty() ? 1 : 0);
        var copied = bucket.values();
        ledger.entries().forEach(entry -> entry.isRemovable |= copied.contains(entry.value));
        return bucket.objects()
                .keySet()
                .removeIf(
                        key ->
                                key.startsWith(keys.prefix(ObjectKind.MANIFEST))
                                        && keys.parse(key).orElseThrow().id().version() > lastKept);
    }

    Optional<LocalPartition> leader() {
        return cluster.leaderOf(keys.partition()).flatMap(it -> it.local(keys.partition()));
    }

    /// Returns the leader's state if it has applied the last image.
    Optional<TierStatus> leaderStatus() {
        return cluster.leaderOf(keys.partition())
                .filter(it -> it.applied().offset() == cluster.image().offset())
                .flatMap(_ -> leader())
                .flatMap(LocalPartition::tierStatus);
    }

    /// Checks the records of both tiers, and returns their values by offset. The leader must have a
    /// [status][#leaderStatus].
    ///
    /// @param isComplete whether the leader has had the time to adopt what a rollback has lost
    NavigableMap<Long, String> checkServed(boolean isComplete) {
        ledger.expire(config, cluster.wallMs());
        var leader = leader().orElseThrow();
        var all = localRecords(leader.log());
        for (var record : committed.records().values()) {
            if (record.offset() < leader.log().logStartOffset()) {
                counters.remoteOnlyReads++;
                all.put(record.offset(), record.value());
            } else if (!record.value().equals(all.get(record.offset()))) {
                throw new InvariantViolation(
                        "TIERS_DIFFER",
                        "the leader has " + all.get(record.offset()) + " instead of " + record);
            }
        }
        var served = all.tailMap(leader.status().logStartOffset(), true);
        for (var entry : ledger.entries()) {
            boolean isServed = entry.value.equals(served.get(entry.offset));
            if (isServed && entry.isDeleted) {
                throw new InvariantViolation("RESURRECTED", entry + " is readable");
            }
            if (!isServed
                    && entry.requires(Guarantee.REPLICATED)
                    && (isComplete || !wasRolledBack)) {
                throw new InvariantViolation(
                        "RECORD_LOST",
                        entry
                                + " is in neither tier; the local start is "
                                + leader.log().logStartOffset());
            }
        }
        return served;
    }

    /// Checks that every record that was acknowledged or uploaded still has a copy.
    void checkKept(Collection<String> served) {
        var kept = bucket.values();
        kept.addAll(served);
        var missing = new ArrayList<>(ledger.entries());
        missing.removeIf(entry -> !entry.requires(Guarantee.KEPT) || kept.contains(entry.value));
        for (var machine : cluster.machines()) {
            var values = missing.isEmpty() ? Set.<String>of() : ExportableRecords.on(machine);
            missing.removeIf(entry -> values.contains(entry.value));
        }
        if (!missing.isEmpty()) {
            throw new InvariantViolation("RECORD_LOST", "no copy remains of " + missing.getFirst());
        }
    }

    /// Returns whether the committed manifest refers to a page that a lost history has deleted. The
    /// leader then collects no orphans, because it cannot tell which objects the page needs.
    boolean isPageMissing() {
        return committed.keys().stream()
                .filter(key -> key.startsWith(keys.prefix(ObjectKind.PAGE)))
                .anyMatch(
                        key ->
                                deletedByLostHistory.contains(key)
                                        && !bucket.objects().containsKey(key));
    }

    /// The objects of a discarded history become garbage only when the partition reaches their
    /// version.
    Optional<String> findOrphan() {
        return bucket.objects().keySet().stream()
                .filter(key -> !committed.keys().contains(key))
                .filter(
                        key ->
                                !wasRolledBack
                                        || !config.isEnabled()
                                        || keys.parse(key).map(it -> it.id().version()).orElse(0L)
                                                <= state.remoteLog().version() + 1)
                .findFirst();
    }

    private static NavigableMap<Long, String> localRecords(PartitionLog log) {
        var records = new TreeMap<Long, String>();
        for (long offset = log.logStartOffset(); offset < log.logEndOffset(); ) {
            var slice =
                    ((ReadResult.Batches) log.read(offset, 1 << 10, Long.MAX_VALUE, true)).slice();
            StoredRecords.forEachRecord(
                    slice.buffer(),
                    record -> records.put(record.offset(), StoredRecords.text(record.value())));
            offset = slice.nextOffset();
            slice.release();
        }
        return records;
    }
}
