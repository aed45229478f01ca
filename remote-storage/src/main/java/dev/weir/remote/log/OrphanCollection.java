// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.remote.core.GarbageRule;
import dev.weir.remote.core.GracePeriod;
import dev.weir.remote.core.LostOffsets;
import dev.weir.remote.core.RemoteLogFacts;
import dev.weir.remote.core.RemoteLogLimits;
import dev.weir.remote.format.CommitCheckpoint;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestRange;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.ObjectName;
import dev.weir.remote.format.PageSummary;
import dev.weir.remote.store.ObjectStoreException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Cleans up a partition's remote log in one pass over its objects. The pass deletes the garbage
/// whose [GracePeriod] has ended, and repairs or reports missing objects. No other code deletes an
/// object of a tiered topic. Not thread-safe.
///
/// If a page of the manifest is unreadable, or after a failure, the pass deletes nothing, but still
/// looks for missing objects.
///
/// The grace period is measured with the wall clock. While that clock is not trusted, a pass
/// neither writes nor uses a checkpoint, and so deletes garbage only if the delay is 0.
///
/// A partition can have more objects than a node can keep track of. Their hashes are therefore
/// divided into slots, and a pass handles the manifests and a range of slots.
final class OrphanCollection {

    /// The partition's uploads wait for a pass, so it ends after this many deletions, plus one for
    /// every hundred objects that the next pass has to list again.
    private static final int MIN_DELETIONS = 100;

    private static final int SLOT_BITS = 16;
    private static final int SLOTS = 1 << SLOT_BITS;

    /// A pass repairs at least one object, plus one for every thousand that it has to list.
    private static final int OBJECTS_PER_REPAIR = 1_000;

    /// The combined result of the passes so far.
    ///
    /// @param listedObjects about how many objects they have listed
    /// @param hasDeferredWork whether repairs or deletions were left to the next collection
    /// @param garbageWaitMs the result of [GracePeriod#waitMs], if they have left garbage
    /// @param hasOnlyCopy whether the local log has some of the lost offsets
    /// @param lost includes the objects whose repair is deferred
    /// @param failure the first deletion or repair that has failed
    record Progress(
            int nextSlot,
            int listedObjects,
            boolean hasLeftovers,
            boolean hasDeferredWork,
            OptionalLong garbageWaitMs,
            boolean hasOnlyCopy,
            Optional<LostOffsets> lost,
            Optional<RuntimeException> failure) {

        static final Progress NONE =
                new Progress(
                        0,
                        0,
                        false,
                        false,
                        OptionalLong.empty(),
                        false,
                        Optional.empty(),
                        Optional.empty());

        boolean isComplete() {
            return nextSlot >= SLOTS;
        }

        /// Returns a progress whose later passes delete nothing.
        Progress failed(RuntimeException cause) {
            return new Progress(
                    nextSlot,
                    listedObjects,
                    hasLeftovers,
                    hasDeferredWork,
                    garbageWaitMs,
                    hasOnlyCopy,
                    lost,
                    failure.or(() -> Optional.of(cause)));
        }
    }

    private final Progress earlier;
    private final int passes;
    private final int endSlot;
    private final RemoteLogFacts facts;
    private final PartitionObjects objects;
    private final ObjectRepair repair;
    private final List<ManifestRange> ranges;
    private final List<CommitCheckpoint> checkpoints;
    private final Optional<CommitCheckpoint> due;

    /// The manifest of [#due], unless that is the committed version.
    private final Optional<Manifest> dueManifest;

    private Optional<LostOffsets> lost = Optional.empty();
    private Optional<RuntimeException> failure;
    private boolean mayDelete;
    private boolean hasLeftovers;
    private boolean hasDeferredWork;
    private boolean hasWaitingGarbage;
    private boolean hasOnlyCopy;
    private int objectCount;
    private int deletions;

    /// @param committed empty if the remote log is empty
    OrphanCollection(
            RemoteLogFacts facts,
            PartitionObjects objects,
            ObjectRepair repair,
            Optional<Manifest> committed,
            RemoteLogLimits limits,
            Progress earlier) {
        this.facts = facts;
        this.objects = objects;
        this.repair = repair;
        ranges = committed.map(Manifest::ranges).orElse(List.of());
        this.earlier = earlier;
        failure = earlier.failure();
        hasWaitingGarbage = earlier.garbageWaitMs().isPresent();
        checkpoints = objects.checkpoints();
        due = new GracePeriod(facts, checkpoints).due();
        dueManifest =
                due.filter(each -> !isCommitted(each) && each.hasManifest())
                        .flatMap(each -> objects.manifest(each.manifestId()));
        long pagedObjects = (pageCount(committed) + pageCount(dueManifest)) * limits.pageEntries();
        passes = Math.clamp(Math.ceilDiv(pagedObjects, limits.objectsPerPass()), 1, SLOTS);
        endSlot = earlier.nextSlot() + Math.ceilDiv(SLOTS, passes);
    }

    private static long pageCount(Optional<Manifest> manifest) {
        return manifest.map(each -> each.pages().size()).orElse(0);
    }

    private boolean isCommitted(CommitCheckpoint checkpoint) {
        return checkpoint.version() == facts.remote().version();
    }

    /// Another pass must follow unless the result is complete.
    ///
    /// @param isSearchDue whether the pass must continue after its last deletion
    /// @param onOnlyCopyFound called as soon as an object is missing whose records the local log
    ///   has, because the pass may take long or fail
    Progress run(boolean isSearchDue, Runnable onOnlyCopyFound) {
        var references = LongStream.builder();
        if (!facts.remote().isEmpty()) {
            references.add(
                    GarbageRule.hash(new ObjectName(ObjectKind.MANIFEST, facts.manifestId())));
        }
        boolean arePagesIntact =
                scan(
                        name -> {
                            if (isInPass(name)) {
                                references.add(GarbageRule.hash(name));
                            }
                            return true;
                        },
                        onOnlyCopyFound);
        var rule = new GarbageRule(facts, facts.remote().version(), references.build());
        objects.chargeHeap(2L * Long.BYTES * rule.referenceCount());
        objectCount = rule.referenceCount() * passes;
        mayDelete = arePagesIntact && failure.isEmpty();
        var dueRule =
                due.filter(_ -> mayDelete)
                        .flatMap(each -> isCommitted(each) ? Optional.of(rule) : ruleOf(each));
        Predicate<ObjectName> visitor = name -> visit(rule, dueRule, name) || isSearchDue;
        // Manifests go first, so that no adoption or restore finds one whose objects are gone.
        if (!objects.listWhile(ObjectKind.MANIFEST, visitor) || !objects.listWhile(visitor)) {
            return earlier;
        }
        if (!rule.areAllListed()) {
            scan(name -> !isInPass(name) || rule.isListed(name), onOnlyCopyFound);
        }
        var usable = new ArrayList<>(checkpoints);
        if (mayDelete && dueRule.isEmpty()) {
            due.ifPresent(usable::remove);
        }
        var grace = new GracePeriod(facts, usable);
        if (mayDelete && endSlot >= SLOTS && !earlier.hasDeferredWork()) {
            updateCheckpoints(grace, usable);
        }
        return progress(
                endSlot,
                hasWaitingGarbage ? OptionalLong.of(grace.waitMs()) : OptionalLong.empty());
    }

    /// Returns the rule of an earlier version, or empty if its manifest or a page is unreadable.
    private Optional<GarbageRule> ruleOf(CommitCheckpoint checkpoint) {
        var references = LongStream.builder();
        if (checkpoint.hasManifest() && dueManifest.isEmpty()) {
            return Optional.empty();
        }
        references.add(
                GarbageRule.hash(new ObjectName(ObjectKind.MANIFEST, checkpoint.manifestId())));
        for (var range : dueManifest.map(Manifest::ranges).orElse(List.of())) {
            var entries = objects.entries(range);
            if (entries.isEmpty()) {
                return Optional.empty();
            }
            Stream.concat(
                            range instanceof PageSummary page
                                    ? Stream.of(page.object())
                                    : Stream.<ObjectName>empty(),
                            entries.stream().flatMap(entry -> entry.object().stream()))
                    .filter(this::isInPass)
                    .forEach(name -> references.add(GarbageRule.hash(name)));
        }
        var rule = new GarbageRule(facts, checkpoint.version(), references.build());
        objects.chargeHeap(2L * Long.BYTES * rule.referenceCount());
        return Optional.of(rule);
    }

    /// @param usable the checkpoints of `grace`. Any other has an unreadable manifest or page.
    private void updateCheckpoints(GracePeriod grace, List<CommitCheckpoint> usable) {
        try {
            grace.next().filter(_ -> hasWaitingGarbage).ifPresent(objects::put);
            checkpoints.stream().filter(each -> !usable.contains(each)).forEach(objects::delete);
            grace.obsolete(hasWaitingGarbage).forEach(objects::delete);
        } catch (ObjectStoreException e) {
            failure = Optional.of(e);
        }
    }

    private Progress progress(int nextSlot, OptionalLong garbageWaitMs) {
        return new Progress(
                nextSlot,
                Math.clamp((long) earlier.listedObjects() + objectCount, 0, Integer.MAX_VALUE),
                hasLeftovers,
                hasDeferredWork || earlier.hasDeferredWork(),
                garbageWaitMs,
                hasOnlyCopy,
                lost,
                failure.or(repair::failure));
    }

    private boolean isInPass(ObjectName name) {
        // The multiplication spreads ids that are not random, such as those of pages.
        long slot = (GarbageRule.hash(name) * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - SLOT_BITS);
        return name.kind() == ObjectKind.MANIFEST || (slot >= earlier.nextSlot() && slot < endSlot);
    }

    /// Returns whether the pass has deletions left.
    private boolean visit(GarbageRule rule, Optional<GarbageRule> dueRule, ObjectName name) {
        hasLeftovers |= mayDelete && name.id().version() == facts.remote().version() + 1;
        if (isInPass(name) && rule.onListed(name) && mayDelete) {
            if (dueRule.filter(each -> each.onListed(name)).isPresent()) {
                delete(name);
            } else {
                hasWaitingGarbage = true;
            }
        }
        if (deletions < MIN_DELETIONS + objectCount / 100) {
            return true;
        }
        mayDelete = false;
        hasDeferredWork = true;
        return false;
    }

    private void delete(ObjectName name) {
        try {
            objects.delete(name);
            deletions++;
        } catch (ObjectStoreException e) {
            failure = Optional.of(e);
            mayDelete = false;
        }
    }

    /// Passes each referenced page and data object to `exists`, and determines the lost offsets.
    ///
    /// @return whether all pages are readable
    private boolean scan(Predicate<ObjectName> exists, Runnable onOnlyCopyFound) {
        lost = earlier.lost();
        hasOnlyCopy = earlier.hasOnlyCopy();
        boolean arePagesIntact = true;
        for (var range : ranges) {
            var entries = objects.entries(range);
            if (range instanceof PageSummary page
                    && (entries.isEmpty() || !exists.test(page.object()))) {
                arePagesIntact = false;
                if (isLocal(page)) {
                    hasOnlyCopy = true;
                    onOnlyCopyFound.run();
                }
                if (isInPass(page.object())) {
                    addLost(page, objects.key(page.object()) + " is missing or corrupt", true);
                }
            }
            for (var entry : entries) {
                var name = entry.object();
                if (name.isEmpty() && earlier.nextSlot() == 0) {
                    addLost(entry, "no replica had an intact copy to upload", false);
                } else if (name.isPresent() && !exists.test(name.get())) {
                    if (isLocal(entry)) {
                        onOnlyCopyFound.run();
                    }
                    onMissing(entry, name.get());
                }
            }
        }
        return arePagesIntact;
    }

    private void onMissing(DataEntry entry, ObjectName name) {
        var outcome = repair.repair(entry, 1 + objectCount / OBJECTS_PER_REPAIR);
        hasDeferredWork |= outcome == ObjectRepair.Outcome.DEFERRED;
        if (outcome != ObjectRepair.Outcome.REPAIRED) {
            hasOnlyCopy |= isLocal(entry);
            addLost(entry, objects.key(name) + " is missing", true);
        }
    }

    /// Returns whether the local log has at least one readable offset of a range.
    private boolean isLocal(ManifestRange range) {
        return range.endOffset() > Math.max(facts.local().startOffset(), facts.hiddenEndOffset());
    }

    private void addLost(ManifestRange range, String reason, boolean isRecoverable) {
        var next = LostOffsets.of(range.startOffset(), range.endOffset(), reason, isRecoverable);
        lost = Optional.of(lost.map(found -> found.plus(next)).orElse(next));
    }
}
