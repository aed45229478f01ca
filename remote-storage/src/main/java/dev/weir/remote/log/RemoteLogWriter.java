// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.RemoteLogState;
import dev.weir.remote.core.AdoptionRule;
import dev.weir.remote.core.AdoptionRule.Verdict;
import dev.weir.remote.core.RemoteLogFacts;
import dev.weir.remote.core.RemoteLogLimits;
import dev.weir.remote.core.RemoteLogPlanner;
import dev.weir.remote.core.RemoteLogPlanner.Change;
import dev.weir.remote.core.RemoteLogPlanner.Head;
import dev.weir.remote.core.RemoteLogSettings;
import dev.weir.remote.core.RemoteLogStatus;
import dev.weir.remote.core.RemoteRetention;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestRange;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// Maintains one partition's remote log during one leader epoch, by running the jobs that its
/// [RemoteLogPlanner] chooses.
///
/// The caller repeats two things with current facts: it calls [#runNextJob], and it sends the
/// [#proposal] to the controller. The outcome of a commit arrives through the facts.
///
/// [#hasJob] and [#runNextJob] must be called by one thread at a time. The other methods are
/// thread-safe, and never wait for the store.
public final class RemoteLogWriter {

    /// After this many failures, objects have one chunk until one is stored. Each attempt during an
    /// outage would otherwise read a whole object from the disk.
    private static final int FAILURES_BEFORE_SMALL_OBJECTS = 3;

    /// A verification considers this many of the newest manifests.
    private static final int MAX_LISTED_MANIFESTS = 1_000;

    private final PartitionKeys keys;
    private final int leaderEpoch;
    private final RemoteLogLimits limits;
    private final RandomGenerator random;
    private final RecordUploader uploader;
    private OrphanCollection.Progress collected = OrphanCollection.Progress.NONE;

    @GuardedBy("this")
    private final RemoteLogPlanner planner;

    /// @param random supplies the random parts of keys
    /// @param facts the first facts of the leader epoch
    public RemoteLogWriter(
            PartitionKeys keys,
            int leaderEpoch,
            RemoteLogLimits limits,
            RandomGenerator random,
            RemoteLogFacts facts) {
        this.keys = keys;
        this.leaderEpoch = leaderEpoch;
        this.limits = limits;
        this.random = random;
        uploader = new RecordUploader(limits);
        planner = new RemoteLogPlanner(limits, facts);
    }

    /// Returns whether [#runNextJob] would run a job.
    public synchronized boolean hasJob(RemoteLogFacts facts) {
        return planner.nextJob(facts).isPresent();
    }

    /// See [RemoteLogPlanner#proposal].
    public synchronized Optional<RemoteLogState> proposal(RemoteLogFacts facts) {
        return planner.proposal(facts);
    }

    /// See [RemoteLogPlanner#nextCheckMs].
    public synchronized long nextCheckMs(RemoteLogFacts facts) {
        return planner.nextCheckMs(facts);
    }

    /// See [RemoteLogPlanner#isUploadDue].
    public synchronized boolean isUploadDue(RemoteLogFacts facts) {
        return planner.isUploadDue(facts);
    }

    /// See [RemoteLogPlanner#onObjectUnreadable].
    public synchronized void onObjectUnreadable(long offset, long nowMs) {
        planner.onObjectUnreadable(offset, nowMs);
    }

    public synchronized RemoteLogStatus status() {
        return planner.status();
    }

    /// Runs the job that is due, if any. A failed job is retried after a delay.
    ///
    /// @return the error, if the store or the local log failed. Other exceptions are thrown.
    public Optional<String> runNextJob(RemoteLogFacts facts, ObjectStore store, LocalLog log) {
        return runNextJob(facts, store, log, Optional::empty, Optional::empty);
    }

    /// Like [#runNextJob(RemoteLogFacts, ObjectStore, LocalLog)], but has a conflict in place of
    /// the job while another cluster uses the objects.
    ///
    /// @param otherCluster see [ClusterHeartbeat#findOtherCluster]
    /// @param conflictMarker fails the jobs that delete; see [ClusterHeartbeat#findConflictMarker]
    public Optional<String> runNextJob(
            RemoteLogFacts facts,
            ObjectStore store,
            LocalLog log,
            Supplier<Optional<String>> otherCluster,
            Supplier<Optional<String>> conflictMarker) {
        var job = query(state -> state.nextJob(facts)).orElse(null);
        if (job == null) {
            return Optional.empty();
        }
        var objects = new PartitionObjects(store, keys, log::chargeHeap);
        var error = Optional.of("an internal error occurred; see the node's log");
        try {
            var conflict = otherCluster.get().map(reason -> new Verdict.Conflict(reason, true));
            if (conflict.isPresent()) {
                report(state -> state.onVerdict(conflict.get()));
            } else {
                var obstacle =
                        job.isCleanup()
                                ? conflictMarker.get().or(this::findUnwrittenManifest)
                                : Optional.<String>empty();
                if (obstacle.isPresent()) {
                    var failure = new JobException(obstacle.get());
                    if (!query(state -> state.isSearchDue(facts.nowMs()))) {
                        throw failure;
                    }
                    collected = collected.failed(failure);
                }
                switch (job) {
                    case VERIFY -> {
                        // The passes before a conflict say nothing about the objects after it.
                        collected = OrphanCollection.Progress.NONE;
                        verify(facts, objects, log, committed(facts, objects));
                    }
                    case UPDATE -> update(facts, objects, log);
                    case COLLECT -> collect(facts, objects, log);
                }
            }
            error = Optional.empty();
        } catch (ObjectStoreException | JobException e) {
            error = Optional.of(String.valueOf(e.getMessage()));
            onFailure(e, facts);
        } finally {
            synchronized (this) {
                planner.onJobEnded(job, error, facts.nowMs());
            }
        }
        return error;
    }

    private Optional<String> findUnwrittenManifest() {
        return query(RemoteLogPlanner::change)
                .map(change -> "deletions wait until manifest " + change.id() + " is written");
    }

    private synchronized void onFailure(RuntimeException failure, RemoteLogFacts facts) {
        if (failure instanceof ObjectStoreException) {
            planner.onRequestFailed(facts.nowMs());
        }
    }

    private static Optional<Manifest> committed(RemoteLogFacts facts, PartitionObjects objects) {
        return facts.remote().isEmpty() ? Optional.empty() : objects.manifest(facts.manifestId());
    }

    /// Returns whether the committed state is the newest.
    private boolean verify(
            RemoteLogFacts facts,
            PartitionObjects objects,
            LocalLog log,
            Optional<Manifest> committed) {
        long firstVersion = query(RemoteLogPlanner::firstVersion);
        var listed = new TreeSet<ObjectId>();
        objects.forEachManifest(
                id -> {
                    if (id.version() >= firstVersion
                            && listed.add(id)
                            && listed.size() > MAX_LISTED_MANIFESTS) {
                        listed.removeFirst();
                    }
                });
        var verdict =
                AdoptionRule.decide(
                        facts,
                        leaderEpoch,
                        firstVersion,
                        listed,
                        committed,
                        new AdoptionEvidence(objects, log, facts.local()));
        report(state -> state.onVerdict(verdict));
        return verdict instanceof Verdict.Current;
    }

    private void collect(RemoteLogFacts facts, PartitionObjects objects, LocalLog log) {
        if (collected.nextSlot() == 0) {
            report(RemoteLogPlanner::onSearchStarted);
        }
        var committed = committed(facts, objects);
        if (verify(facts, objects, log, committed)) {
            var repair = new ObjectRepair(facts, objects, log, limits.chunkBytes());
            var progress =
                    new OrphanCollection(facts, objects, repair, committed, limits, collected)
                            .run(
                                    query(state -> state.isSearchDue(facts.nowMs())),
                                    () -> report(RemoteLogPlanner::onOnlyCopyFound));
            collected = progress.isComplete() ? OrphanCollection.Progress.NONE : progress;
            if (progress.isComplete()) {
                report(
                        state ->
                                state.onSearched(
                                        progress.lost(), progress.hasOnlyCopy(), facts.nowMs()));
            }
            if (progress.failure().isPresent()) {
                throw progress.failure().get();
            }
            if (progress.isComplete()) {
                report(
                        state ->
                                state.onCollected(
                                        progress.listedObjects(),
                                        progress.hasLeftovers(),
                                        progress.hasDeferredWork(),
                                        progress.garbageWaitMs(),
                                        facts.nowMs()));
            }
        }
    }

    private void update(RemoteLogFacts facts, PartitionObjects objects, LocalLog log) {
        if (facts.local().diverges()) {
            throw new JobException(
                    "the leader's log lacks the last uploaded record; restart this node or elect"
                            + " another leader");
        }
        // Reading the manifest again for each version also reveals another cluster that replaced
        // it.
        var committed = committed(facts, objects);
        if (!facts.remote().isEmpty() && committed.isEmpty()) {
            // The verification finds the cause. It may be a successor that has replaced the
            // manifest.
            report(RemoteLogPlanner::onManifestUnreadable);
            return;
        }
        if (query(RemoteLogPlanner::change).isEmpty()) {
            prepareChange(facts, objects, log, committed);
        }
        query(RemoteLogPlanner::change)
                .ifPresent(change -> writeManifest(objects, committed, change));
    }

    private void prepareChange(
            RemoteLogFacts facts,
            PartitionObjects objects,
            LocalLog log,
            Optional<Manifest> committed) {
        long start =
                committed
                        .map(
                                manifest ->
                                        RemoteRetention.startOffset(facts, manifest, objects::page))
                        .orElseGet(facts::uploadOffset);
        if (committed.isPresent() && start >= facts.remote().endOffset()) {
            report(RemoteLogPlanner::onEmptied);
            return;
        }
        boolean expires = committed.filter(manifest -> start > manifest.startOffset()).isPresent();
        var added = newEntries(facts, objects, log, expires);
        boolean hasLeftovers = query(RemoteLogPlanner::hasLeftovers);
        boolean retainsMore =
                committed
                        .map(RemoteLogSettings::retentionOf)
                        .filter(stored -> stored.isStricterThan(facts.settings().totalRetention()))
                        .isPresent();
        if (!added.isEmpty() || expires || retainsMore || (hasLeftovers && committed.isPresent())) {
            var change = new Change(nextId(facts), facts.settings().topic(), start, added);
            report(state -> state.onChange(change, facts.nowMs()));
        } else if (hasLeftovers) {
            report(RemoteLogPlanner::onEmptied);
        } else if (committed.isPresent()) {
            var head =
                    new Head(
                            oldest(objects, committed.get()),
                            facts.hiddenEndOffset(),
                            RemoteLogSettings.retentionOf(committed.get()));
            report(state -> state.onHead(head, facts.nowMs()));
        }
    }

    /// Uploads the records that are due. A failure ends the job only if there is nothing to commit.
    private List<DataEntry> newEntries(
            RemoteLogFacts facts, PartitionObjects objects, LocalLog log, boolean expires) {
        if (facts.hasGap()) {
            long gapStart = facts.remote().endOffset();
            long gapEnd = facts.local().startOffset();
            return List.of(RecordUploader.lostRange(facts, log, gapStart, gapEnd));
        }
        if (facts.isThrottled() || !isUploadDue(facts)) {
            return List.of();
        }
        boolean isFailing =
                status().updateFailure()
                        .filter(each -> each.count() >= FAILURES_BEFORE_SMALL_OBJECTS)
                        .isPresent();
        var result =
                uploader.upload(
                        facts,
                        objects,
                        log,
                        () -> nextId(facts),
                        isFailing
                                ? Math.min(limits.chunkBytes(), limits.objectBytes())
                                : limits.objectBytes());
        if (result.failure().isPresent() && result.entries().isEmpty() && !expires) {
            throw result.failure().get();
        }
        result.failure().ifPresent(failure -> onFailure(failure, facts));
        report(state -> state.onUploaded(facts, result.endOffset(), result.isComplete()));
        return result.entries();
    }

    /// Every attempt for a change writes the same bytes.
    private void writeManifest(
            PartitionObjects objects, Optional<Manifest> committed, Change change) {
        var next =
                committed
                        .map(manifest -> manifest.next(change.id(), change.topic()))
                        .orElseGet(
                                () ->
                                        Manifest.empty(
                                                change.id(), change.topic(), change.startOffset()))
                        .expire(
                                change.startOffset(),
                                page ->
                                        objects.page(page)
                                                .orElseThrow(
                                                        () ->
                                                                new JobException(
                                                                        "page "
                                                                                + page.id()
                                                                                + " is missing or"
                                                                                + " corrupt")))
                        .append(change.added());
        var head =
                new Head(
                        oldest(objects, next),
                        next.startOffset(),
                        RemoteLogSettings.retentionOf(next));
        var paginated = next.paginate(limits.pageEntries());
        objects.put(paginated);
        report(state -> state.onManifestWritten(paginated.manifest(), head));
    }

    private static ManifestRange oldest(PartitionObjects objects, Manifest manifest) {
        var range = manifest.ranges().getFirst();
        var entries = objects.entries(range);
        return entries.isEmpty() ? range : entries.getFirst();
    }

    private ObjectId nextId(RemoteLogFacts facts) {
        return new ObjectId(facts.remote().version() + 1, leaderEpoch, random.nextLong());
    }

    private synchronized <T> T query(Function<RemoteLogPlanner, T> query) {
        return query.apply(planner);
    }

    private synchronized void report(Consumer<RemoteLogPlanner> event) {
        event.accept(planner);
    }
}
