// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.PageSummary;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Keeps a leader from building on an outdated manifest, and thereby deleting newer records. That
/// could happen after the metadata was rolled back, or in a cluster that runs from copied disks
/// (ADR 0066). Stateless.
///
/// This class compares the manifests in the store with the committed version V. Within one history,
/// manifest V exists, and no manifest is above V+1. Anything else proves that the store has a newer
/// history.
///
/// A manifest of V+1, or one that a restore has written, is usually just uncommitted. The leader
/// *adopts* it, which means that it commits it, only if it has records that are in neither tier.
/// The leader gives it up only if the local log has its records too, or an unclean election has
/// already given them up.
public final class AdoptionRule {

    /// A restore writes its objects for a version that is further than this above the target's.
    private static final long RESTORE_DISTANCE = 1L << 31;

    private AdoptionRule() {}

    /// The result of the comparison.
    public sealed interface Verdict {

        /// The committed state is the newest.
        record Current() implements Verdict {}

        /// The leader must commit this manifest before it does anything else.
        record Adopt(Manifest manifest) implements Verdict {}

        /// The leader must neither write nor delete objects.
        ///
        /// @param hasNewerHistory false if the committed manifest is merely missing or corrupt
        record Conflict(String reason, boolean hasNewerHistory) implements Verdict {}
    }

    /// Read access to the store and the local log.
    public interface Evidence {

        /// Returns a manifest, or empty if it is missing or corrupt.
        Optional<Manifest> manifest(ObjectId id);

        /// Returns a page, or empty if it is missing or corrupt.
        Optional<ManifestPage> page(PageSummary summary);

        /// Returns the unexpired entries of a page, or none if it is missing or corrupt.
        default List<DataEntry> entries(PageSummary summary) {
            return page(summary)
                    .map(page -> page.entriesFrom(summary.startOffset()))
                    .orElse(List.of());
        }

        /// Returns whether the local log has the manifest's last batch, or had it before local
        /// retention. The manifest ends between the local start and end offsets, inclusive.
        boolean matchesLocalLog(Manifest manifest);
    }

    /// @param firstVersion the version that this leader found or last adopted
    /// @param listed the manifests in the store from `firstVersion` on
    /// @param committed empty if the manifest is unreadable, or the remote log is empty
    public static Verdict decide(
            RemoteLogFacts facts,
            int leaderEpoch,
            long firstVersion,
            Collection<ObjectId> listed,
            Optional<Manifest> committed,
            Evidence evidence) {
        long version = facts.remote().version();
        boolean isIntact = facts.remote().isEmpty() || committed.isPresent();
        // An earlier leader cannot have written for more than one version after the election.
        var foreign =
                listed.stream()
                        .filter(
                                id ->
                                        id.leaderEpoch() != leaderEpoch
                                                && id.version() > firstVersion + 1
                                                && id.version() <= version + 1)
                        .findFirst();
        if (foreign.isPresent()) {
            return new Verdict.Conflict(
                    "another cluster has written manifest " + foreign.get(), true);
        }
        var restored =
                listed.stream()
                        .filter(id -> id.version() - version > RESTORE_DISTANCE)
                        .max(Comparator.naturalOrder());
        if (restored.isPresent()
                && judge(facts, restored.get(), false, evidence) instanceof Verdict.Adopt adopt) {
            return adopt;
        }
        var newest =
                listed.stream()
                        .filter(
                                id ->
                                        id.version() > version
                                                && id.version() - version <= RESTORE_DISTANCE)
                        .max(Comparator.naturalOrder());
        if (newest.isPresent()) {
            var verdict =
                    judge(
                            facts,
                            newest.get(),
                            !isIntact || newest.get().version() > version + 1,
                            evidence);
            if (verdict instanceof Verdict.Adopt(var manifest)
                    && isIntact
                    && dropsRetainedRecords(facts, committed, manifest, evidence)) {
                return conflict(
                        facts,
                        manifest.id(),
                        "has deleted the records below offset %d, although this cluster retains some"
                                .formatted(manifest.startOffset()));
            }
            return verdict instanceof Verdict.Current
                    ? checkDisposable(facts, newest.get(), evidence)
                    : verdict;
        }
        // A leader can commit an empty state during an outage, without knowing that the version is
        // taken.
        var displaced =
                listed.stream()
                        .filter(
                                id ->
                                        facts.remote().isEmpty()
                                                && id.version() == version
                                                && version > facts.settings().tombstoneVersion())
                        .max(Comparator.naturalOrder());
        return isIntact
                ? displaced
                        .map(id -> checkDisposable(facts, id, evidence))
                        .orElseGet(Verdict.Current::new)
                : new Verdict.Conflict(
                        "manifest %s with offsets %d to %d is missing or corrupt"
                                .formatted(
                                        facts.manifestId(),
                                        facts.remote().startOffset(),
                                        facts.remote().endOffset() - 1),
                        false);
    }

    private static Verdict judge(
            RemoteLogFacts facts, ObjectId id, boolean isProvenNewer, Evidence evidence) {
        var manifest = evidence.manifest(id).filter(each -> !each.isEmpty()).orElse(null);
        if (manifest == null) {
            return conflict(facts, id, "cannot be read");
        }
        var pages = pagesAfterEmptyState(facts, manifest).map(evidence::entries).toList();
        if (!isProvenNewer && !extendsEmptiedLog(facts, manifest, pages)) {
            if (pages.stream().anyMatch(List::isEmpty)) {
                return conflict(facts, id, "has a page that cannot be read");
            }
            if (!fillsGap(facts, manifest)) {
                return new Verdict.Current();
            }
            if (continuesLog(facts, manifest, evidence)) {
                return new Verdict.Adopt(manifest);
            }
            return precedesUncleanElection(facts, id)
                    ? new Verdict.Current()
                    : otherRecords(facts, manifest);
        }
        // The newer history has disabled tiering, and is uploading its local records again.
        if (manifest.endOffset() < facts.remote().endOffset()) {
            return conflict(
                    facts,
                    id,
                    "ends at offset %d, before the metadata's end offset %d"
                            .formatted(manifest.endOffset(), facts.remote().endOffset()));
        }
        if (!continuesLog(facts, manifest, evidence)) {
            return otherRecords(facts, manifest);
        }
        var retention = RemoteLogSettings.retentionOf(manifest);
        if (facts.settings().totalRetention().isStricterThan(retention)) {
            return conflict(
                    facts,
                    id,
                    "is adopted only if the topic has at least its retention.ms=%d and retention.bytes=%d"
                            .formatted(retention.ageMs(), retention.bytes()));
        }
        return new Verdict.Adopt(manifest);
    }

    /// The deletion may be that of a copy of this cluster. A gap shows that the newer history is
    /// this log's own, because only its commits let local retention pass the committed end.
    private static boolean dropsRetainedRecords(
            RemoteLogFacts facts, Optional<Manifest> committed, Manifest newer, Evidence evidence) {
        if (facts.hasGap()) {
            return false;
        }
        if (RemoteRetention.hasReachedSizeLimit(facts, newer)) {
            return false;
        }
        long retained =
                committed
                        .map(
                                manifest ->
                                        RemoteRetention.startOffset(
                                                facts, manifest, evidence::page))
                        .filter(start -> start < facts.remote().endOffset())
                        .orElseGet(
                                () ->
                                        Math.max(
                                                facts.remote().endOffset(),
                                                facts.localRetainedOffset()));
        return newer.startOffset() > Math.max(retained, facts.hiddenEndOffset());
    }

    /// Checks a manifest that appears to be uncommitted. Only committed records are uploaded, so a
    /// cleanly elected leader that lacks them was rolled back. The unclean election that follows a
    /// quorum recovery does not count, because it may be part of that rollback.
    private static Verdict checkDisposable(RemoteLogFacts facts, ObjectId id, Evidence evidence) {
        if (precedesUncleanElection(facts, id)) {
            return new Verdict.Current();
        }
        var manifest = evidence.manifest(id).orElse(null);
        if (manifest == null) {
            return conflict(facts, id, "cannot be read");
        }
        return manifest.endOffset() > facts.remote().endOffset()
                        && !continuesLog(facts, manifest, evidence)
                ? otherRecords(facts, manifest)
                : new Verdict.Current();
    }

    private static boolean precedesUncleanElection(RemoteLogFacts facts, ObjectId id) {
        int uncleanEpoch = facts.local().uncleanEpoch();
        return id.leaderEpoch() < uncleanEpoch
                && id.leaderEpoch() >= RecoveredLeaderEpochs.firstSinceRecovery(uncleanEpoch);
    }

    private static Verdict otherRecords(RemoteLogFacts facts, Manifest manifest) {
        return conflict(
                facts,
                manifest.id(),
                "ends at offset "
                        + manifest.endOffset()
                        + " with records that are not in this log");
    }

    /// The successor of an empty state has only objects of its own version. A page of that version
    /// can list older objects, so its entries count too.
    private static boolean extendsEmptiedLog(
            RemoteLogFacts facts, Manifest manifest, List<List<DataEntry>> pages) {
        var entries =
                Stream.concat(manifest.entries().stream(), pages.stream().flatMap(List::stream));
        var objects =
                Stream.concat(
                        manifest.pages().stream().map(PageSummary::object),
                        entries.flatMap(entry -> entry.object().stream()));
        return facts.remote().isEmpty()
                && objects.anyMatch(name -> name.id().version() <= facts.remote().version());
    }

    /// Returns the new pages of a manifest whose version directly follows an empty state, or none.
    private static Stream<PageSummary> pagesAfterEmptyState(
            RemoteLogFacts facts, Manifest manifest) {
        return facts.remote().isEmpty() && manifest.id().version() == facts.remote().version() + 1
                ? manifest.pages().stream()
                        .filter(page -> page.id().version() > facts.remote().version())
                : Stream.empty();
    }

    private static boolean fillsGap(RemoteLogFacts facts, Manifest manifest) {
        if (!facts.remote().isEmpty()) {
            return facts.hasGap() && manifest.endOffset() > facts.remote().endOffset();
        }
        long localStart = facts.local().startOffset();
        return Math.max(manifest.startOffset(), facts.hiddenEndOffset()) < localStart
                && localStart <= manifest.endOffset();
    }

    /// A manifest that ends beyond the local log is never adopted. This cluster may be a copy,
    /// whose retention would then delete the objects of the original.
    private static boolean continuesLog(
            RemoteLogFacts facts, Manifest manifest, Evidence evidence) {
        long end = manifest.endOffset();
        return end >= facts.remote().endOffset()
                && end <= facts.local().endOffset()
                && (end < facts.local().startOffset() || evidence.matchesLocalLog(manifest));
    }

    private static Verdict conflict(RemoteLogFacts facts, ObjectId id, String reason) {
        return new Verdict.Conflict(
                "the metadata has version %d, but the store has the newer manifest %s, which %s"
                        .formatted(facts.remote().version(), id, reason),
                true);
    }
}
