// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.common.RemoteLogState;
import dev.weir.remote.core.AdoptionRule.Verdict;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestRange;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.PageSummary;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/// Decides, for one partition and one leader epoch, which [RemoteLogJob] runs next and which state
/// the leader proposes to the controller. Not thread-safe.
///
/// A version goes through three steps. Its data objects are uploaded, which gives a [Change]. Its
/// manifest is written, which gives a proposal. Then the metadata shows a new version. Each step is
/// retried with the same content, and both are discarded when the version changes. An epoch thus
/// has at most one manifest for a version, and never reuses an uncommitted object for a later one.
///
/// The content must stay the same because a write of a manifest that seems to have failed may take
/// effect later. If the leader retried with a different manifest, one leader epoch could end up
/// with two manifests for the same version. The leader therefore keeps trying to write and commit
/// the same manifest, until the metadata shows another version or leader epoch.
public final class RemoteLogPlanner {

    /// Bounds the effect of a jump of the wall clock.
    private static final long MAX_CHECK_INTERVAL_MS = 10 * 60_000;

    /// The difference between the committed manifest and the next one.
    ///
    /// @param id the next manifest
    public record Change(
            ObjectId id, ManifestTopic topic, long startOffset, List<DataEntry> added) {}

    /// The part of a manifest that retention needs. A whole one is too large to keep for every
    /// partition.
    ///
    /// @param first the oldest entry, or its page if that is unreadable
    /// @param hiddenEndOffset the deletion that the manifest already reflects
    /// @param retention the manifest's. It must not be stricter than the topic's, because a restore
    ///   or a rollback would then delete records.
    public record Head(ManifestRange first, long hiddenEndOffset, RetentionLimit retention) {}

    /// @param head null for an empty state and for an adoption
    private record Proposal(RemoteLogState state, @Nullable Head head, boolean isAdoption) {}

    private final RemoteLogLimits limits;
    private final UploadSchedule uploads;
    private final CleanupSchedule cleanup;
    private final MissingObjects missing;
    private final long electedMs;

    private long tombstoneVersion;
    private long deleteDelayMs;
    private long firstVersion;
    private long version;
    private RemoteLogVerification verification = RemoteLogVerification.PENDING;
    private boolean wasEmpty;
    private boolean hasLeftovers;
    private boolean wasCleanupLast;
    private @Nullable Head head;
    private @Nullable Change change;
    private @Nullable Proposal proposal;
    private Verdict.@Nullable Conflict conflict;
    private @Nullable JobFailure updateFailure;
    private @Nullable JobFailure cleanupFailure;

    public RemoteLogPlanner(RemoteLogLimits limits, RemoteLogFacts facts) {
        this.limits = limits;
        uploads = new UploadSchedule(limits, facts);
        cleanup = new CleanupSchedule(limits, facts.nowMs());
        missing = new MissingObjects(facts);
        electedMs = facts.nowMs();
        version = facts.remote().version();
        firstVersion = version;
        wasEmpty = facts.remote().isEmpty();
        deleteDelayMs = facts.settings().deleteDelayMs();
    }

    /// Returns the job that is due. Must not be called while one runs.
    public Optional<RemoteLogJob> nextJob(RemoteLogFacts facts) {
        if (facts.remote().version() > version) {
            onNewVersion(facts);
        }
        long nowMs = facts.nowMs();
        missing.onTime(nowMs);
        if (!missing.isCurrent()) {
            cleanup.collectBy(nowMs + limits.delayMs());
        }
        if (facts.settings().tombstoneVersion() < tombstoneVersion
                || facts.settings().deleteDelayMs() != deleteDelayMs) {
            cleanup.collectSoon(nowMs);
        }
        tombstoneVersion = facts.settings().tombstoneVersion();
        deleteDelayMs = facts.settings().deleteDelayMs();
        if (facts.remote().version() < version || proposal(facts).isPresent()) {
            return Optional.empty();
        }
        boolean mayUpdate = retryMs(updateFailure) <= nowMs;
        // A manifest that cannot be written must not hold up the search for missing objects.
        if (isVerified()
                && change != null
                && isSearchDue(nowMs)
                && !wasCleanupLast
                && cleanupMs() <= nowMs) {
            return Optional.of(RemoteLogJob.COLLECT);
        }
        if (!isVerified() || change != null) {
            return mayUpdate
                    ? Optional.of(isVerified() ? RemoteLogJob.UPDATE : RemoteLogJob.VERIFY)
                    : Optional.empty();
        }
        boolean isUploadDue = isUploadDue(facts);
        boolean isManifestDue = hasLeftovers || facts.hasGap() || isRetentionDue(facts);
        if (!isUploadDue && !isManifestDue) {
            updateFailure = null;
        }
        boolean isUpdateDue = mayUpdate && (isManifestDue || (isUploadDue && !facts.isThrottled()));
        // Updates and cleanups take turns, so that neither starves the other.
        if (cleanupMs() <= nowMs && !(isUpdateDue && wasCleanupLast)) {
            return Optional.of(RemoteLogJob.COLLECT);
        }
        return isUpdateDue ? Optional.of(RemoteLogJob.UPDATE) : Optional.empty();
    }

    /// Returns the state that should replace `facts.remote()`. May be called while a job runs.
    public Optional<RemoteLogState> proposal(RemoteLogFacts facts) {
        var remote = facts.remote();
        if (remote.version() != version) {
            return Optional.empty();
        }
        if (proposal == null) {
            return mayEmpty(facts)
                    ? Optional.of(RemoteLogState.empty(version + 1))
                    : Optional.empty();
        }
        // Records may have been deleted during the upload, and must not become readable again.
        var next = proposal.state();
        long start = Math.max(next.startOffset(), facts.hiddenEndOffset());
        if (remote.isEmpty() && !proposal.isAdoption()) {
            start = Math.max(start, facts.local().startOffset());
        }
        return Optional.of(
                start >= next.endOffset()
                        ? RemoteLogState.empty(next.version())
                        : new RemoteLogState(
                                next.version(),
                                next.manifestEpoch(),
                                next.manifestRandom(),
                                start,
                                next.endOffset(),
                                next.lastLeaderEpoch(),
                                next.sizeBytes(),
                                next.maxTimestampMs()));
    }

    /// Emptying the remote log needs no store, so that deleted and expired records leave the disks
    /// during an outage. It deletes no object, but waits for the verification if that is possible.
    private boolean mayEmpty(RemoteLogFacts facts) {
        boolean hasVerdict = isVerified() || conflict != null;
        if (facts.remote().isEmpty()
                || (!hasVerdict
                        && (facts.hasGap() || facts.nowMs() - electedMs < 2 * limits.delayMs()))) {
            return false;
        }
        if (facts.local().deletedEndOffset() >= facts.remote().endOffset() && !facts.hasGap()) {
            return true;
        }
        return (conflict == null || !conflict.hasNewerHistory())
                && RemoteRetention.blocksLocalRetention(facts);
    }

    /// Returns the monotonic time at which a job or proposal can become due if the facts do not
    /// change.
    public long nextCheckMs(RemoteLogFacts facts) {
        long nowMs = facts.nowMs();
        var retention = facts.settings().totalRetention();
        var timestamps =
                LongStream.concat(
                        LongStream.of(
                                head == null ? -1 : head.first().retentionTimestampMs(),
                                facts.remote().maxTimestampMs()),
                        facts.local().segments().stream()
                                .mapToLong(LocalLogView.Segment::maxTimestampMs));
        long maxWaitMs = facts.mayExpire() ? MAX_CHECK_INTERVAL_MS : limits.delayMs();
        return LongStream.concat(
                        timestamps.map(
                                each ->
                                        nowMs
                                                + Math.min(
                                                        retention.expiryMs(each) - facts.wallMs(),
                                                        maxWaitMs)),
                        LongStream.of(
                                uploads.dueMs(facts),
                                retryMs(updateFailure),
                                cleanupMs(),
                                missing.nextCheckMs()))
                .filter(each -> each > nowMs)
                .reduce(nowMs + maxWaitMs, Math::min);
    }

    /// Returns whether records should be uploaded now, apart from the rate limit and from failures.
    public boolean isUploadDue(RemoteLogFacts facts) {
        return uploads.dueMs(facts) <= facts.nowMs();
    }

    private boolean isRetentionDue(RemoteLogFacts facts) {
        return !facts.remote().isEmpty()
                && (head == null
                        || facts.hiddenEndOffset() > head.hiddenEndOffset()
                        || head.retention().isStricterThan(facts.settings().totalRetention())
                        || RemoteRetention.isExpired(
                                facts, head.first(), facts.remote().sizeBytes()));
    }

    private boolean isVerified() {
        return verification == RemoteLogVerification.VERIFIED;
    }

    private long cleanupMs() {
        return Math.max(retryMs(cleanupFailure), cleanup.collectionMs());
    }

    private static long retryMs(@Nullable JobFailure failure) {
        return failure == null ? Long.MIN_VALUE : failure.retryMs();
    }

    private void onNewVersion(RemoteLogFacts facts) {
        var remote = facts.remote();
        var proposed = proposal;
        head = null;
        if (proposed != null
                && !remote.isEmpty()
                && remote.version() == proposed.state().version()
                && remote.manifestRandom() == proposed.state().manifestRandom()) {
            Optional.ofNullable(proposed.head()).ifPresent(next -> onHead(next, facts.nowMs()));
            if (!wasEmpty || proposed.isAdoption()) {
                cleanup.onGarbage(GracePeriod.intervalMs(facts), facts.nowMs());
            }
        } else {
            cleanup.collectSoon(facts.nowMs());
        }
        if (hasLeftovers
                || missing.lost()
                        .filter(each -> each.endOffset() <= remote.startOffset())
                        .isPresent()) {
            cleanup.collectSoon(facts.nowMs());
        }
        if (!isVerified() || remote.version() > version + 1) {
            firstVersion = remote.version();
        }
        version = remote.version();
        wasEmpty = remote.isEmpty();
        change = null;
        proposal = null;
        hasLeftovers = false;
    }

    /// Returns whether the store is known to have the uploaded records of the local log, which
    /// local retention requires.
    ///
    /// The disk has the only copy of a record whose object was deleted, by mistake or in a history
    /// that a rollback has lost. The leader must therefore have found the objects of its local
    /// records itself. An earlier leader's result does not count, because that leader may have
    /// found a missing object later (ADR 0066).
    private boolean areLocalRecordsStored() {
        return isVerified() && missing.isCurrent() && !missing.hasOnlyCopy();
    }

    /// Returns whether a collection must look for missing objects even if it may delete nothing.
    public boolean isSearchDue(long nowMs) {
        return missing.isSearchDue(nowMs);
    }

    /// Returns the version that this leader found or last adopted.
    public long firstVersion() {
        return firstVersion;
    }

    /// Returns whether uncommitted objects wait for a new version, which makes them garbage.
    public boolean hasLeftovers() {
        return hasLeftovers;
    }

    /// Returns the change whose manifest may have been written in part.
    public Optional<Change> change() {
        return Optional.ofNullable(change);
    }

    public RemoteLogStatus status() {
        return new RemoteLogStatus(
                verification,
                Optional.ofNullable(conflict).map(Verdict.Conflict::reason),
                Optional.ofNullable(updateFailure),
                Optional.ofNullable(cleanupFailure),
                missing.lost(),
                areLocalRecordsStored());
    }

    /// Records the result of comparing the store with the committed state.
    public void onVerdict(Verdict verdict) {
        verification =
                switch (verdict) {
                    case Verdict.Current _ -> RemoteLogVerification.VERIFIED;
                    case Verdict.Conflict _ -> RemoteLogVerification.CONFLICT;
                    case Verdict.Adopt _ -> RemoteLogVerification.PENDING;
                };
        conflict = verdict instanceof Verdict.Conflict found ? found : null;
        if (!isVerified()) {
            missing.invalidate();
        }
        if (verdict instanceof Verdict.Adopt(var manifest)) {
            proposal = new Proposal(manifest.toState(), null, true);
        }
    }

    /// Records that the committed manifest has disappeared, so that the leader verifies again.
    public void onManifestUnreadable() {
        verification = RemoteLogVerification.CONFLICT;
        missing.invalidate();
    }

    /// Records the head of the committed manifest. If its page was unreadable, the head is read
    /// again after the next collection, because the first object could otherwise outlive its
    /// retention.
    public void onHead(Head committed, long nowMs) {
        head = committed;
        // Collections are already frequent while objects are missing.
        if (isHeadAPage() && !missing.areRecoverable()) {
            cleanup.collectSoon(nowMs);
        }
    }

    private boolean isHeadAPage() {
        return head != null && head.first() instanceof PageSummary;
    }

    /// Records the end of the uploaded batches, and whether these were all that `facts` has.
    public void onUploaded(RemoteLogFacts facts, long endOffset, boolean isComplete) {
        uploads.onUploaded(facts, endOffset, isComplete);
    }

    /// Fixes the content of the next version, before its manifest is written.
    public void onChange(Change next, long nowMs) {
        change = next;
        if (next.added().stream().anyMatch(DataEntry::isLost)) {
            cleanup.collectSoon(nowMs);
        }
    }

    /// Records that a manifest and all its objects are stored.
    public void onManifestWritten(Manifest manifest, Head nextHead) {
        proposal = new Proposal(manifest.toState(), nextHead, false);
    }

    /// Records that the next version has no records.
    public void onEmptied() {
        proposal = new Proposal(RemoteLogState.empty(version + 1), null, false);
    }

    /// Records that a reader has found an object missing, or a page or the manifest corrupt. Local
    /// retention then waits for a search that begins after this call. If the damage is known, that
    /// wait is deferred until ten minutes after the last such search.
    ///
    /// @param offset the last offset that the reader cannot get
    public void onObjectUnreadable(long offset, long nowMs) {
        missing.onFailedRead(offset, nowMs);
    }

    /// Records that a search for missing objects is about to make its first request.
    public void onSearchStarted() {
        missing.onSearchStarted();
    }

    /// Records that a running search has not found the object of some local records.
    public void onOnlyCopyFound() {
        missing.onOnlyCopyFound();
    }

    /// Records a complete search for missing objects, which is part of a collection.
    ///
    /// @param foundOnlyCopy whether the local log has some of the unreadable records
    public void onSearched(Optional<LostOffsets> unreadable, boolean foundOnlyCopy, long nowMs) {
        missing.onSearched(unreadable, foundOnlyCopy, nowMs);
        if (isHeadAPage()) {
            head = null;
        }
    }

    /// Records a complete collection without a failure, after [#onSearched].
    ///
    /// @param foundLeftovers whether there are objects for the next version
    /// @param hasDeferredWork whether the next collection can repair or delete more objects
    /// @param garbageWaitMs the result of [GracePeriod#waitMs], if garbage remains
    public void onCollected(
            int objectCount,
            boolean foundLeftovers,
            boolean hasDeferredWork,
            OptionalLong garbageWaitMs,
            long nowMs) {
        hasLeftovers = foundLeftovers;
        cleanup.onCollected(objectCount, missing.hasOnlyCopy() || missing.areRecoverable(), nowMs);
        garbageWaitMs.ifPresent(waitMs -> cleanup.onGarbage(waitMs, nowMs));
        if (hasDeferredWork) {
            cleanup.collectSoon(nowMs);
        }
    }

    /// Records a failed request, which may leave an orphan.
    public void onRequestFailed(long nowMs) {
        cleanup.suspectOrphans(nowMs);
    }

    /// Records the end of a job. A conflict is checked again like a failure.
    public void onJobEnded(RemoteLogJob job, Optional<String> error, long nowMs) {
        wasCleanupLast = job.isCleanup();
        if (job.isCleanup()) {
            cleanupFailure =
                    error.map(reason -> JobFailure.after(cleanupFailure, reason, limits, nowMs))
                            .orElse(null);
        } else {
            updateFailure =
                    error.or(() -> status().conflict())
                            .map(reason -> JobFailure.after(updateFailure, reason, limits, nowMs))
                            .orElse(null);
        }
    }
}
