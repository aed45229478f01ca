// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.remote.core.GarbageRule;
import dev.weir.remote.core.LostOffsets;
import dev.weir.remote.core.RemoteLogFacts;
import dev.weir.remote.core.RemoteLogPlanner;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestRange;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.ObjectName;
import dev.weir.remote.format.PageSummary;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/// One pass over a partition's objects, which deletes garbage and finds missing objects. It deletes
/// nothing if a page is unreadable. Not thread-safe.
final class OrphanCollection {

    /// The partition's uploads wait for a pass, so it ends after this many deletions, plus one for
    /// every hundred objects that the next pass has to list again.
    private static final int MIN_DELETIONS = 100;

    private final RemoteLogFacts facts;
    private final PartitionObjects objects;
    private final List<ManifestRange> ranges;

    private Optional<LostOffsets> lost = Optional.empty();
    private boolean hasLeftovers;
    private int objectCount;
    private int deletions;

    /// @param committed empty if the remote log is empty
    OrphanCollection(RemoteLogFacts facts, PartitionObjects objects, Optional<Manifest> committed) {
        this.facts = facts;
        this.objects = objects;
        ranges = committed.map(Manifest::ranges).orElse(List.of());
    }

    /// Returns whether the pass is complete. If not, another one must follow.
    boolean run() {
        var references = LongStream.builder();
        if (!facts.remote().isEmpty()) {
            references.add(
                    GarbageRule.hash(new ObjectName(ObjectKind.MANIFEST, facts.manifestId())));
        }
        boolean arePagesIntact =
                scan(
                        name -> {
                            references.add(GarbageRule.hash(name));
                            return true;
                        });
        var rule = new GarbageRule(facts, references.build());
        objectCount = rule.referenceCount();
        if (!arePagesIntact) {
            return true;
        }
        // Manifests go first, so that no adoption or restore finds one whose objects are gone.
        if (!objects.listWhile(ObjectKind.MANIFEST, name -> visit(rule, name))
                || !objects.listWhile(name -> visit(rule, name))) {
            return false;
        }
        if (!rule.areAllListed()) {
            scan(rule::isListed);
        }
        return true;
    }

    void reportTo(RemoteLogPlanner planner) {
        planner.onCollected(objectCount, hasLeftovers, lost, facts.nowMs());
    }

    private boolean visit(GarbageRule rule, ObjectName name) {
        hasLeftovers |= name.id().version() == facts.remote().version() + 1;
        if (rule.onListed(name)) {
            objects.delete(name);
            deletions++;
        }
        return deletions < MIN_DELETIONS + objectCount / 100;
    }

    /// Passes each referenced page and data object to `exists`, and determines the lost offsets.
    ///
    /// @return whether all pages are readable
    private boolean scan(Predicate<ObjectName> exists) {
        lost = Optional.empty();
        boolean arePagesIntact = true;
        for (var range : ranges) {
            var entries = objects.entries(range);
            if (range instanceof PageSummary page
                    && (entries.isEmpty() || !exists.test(page.object()))) {
                arePagesIntact = false;
                addLost(page, objects.key(page.object()) + " is missing or corrupt", true);
            }
            for (var entry : entries) {
                var name = entry.object();
                if (name.isEmpty()) {
                    addLost(entry, "no replica had an intact copy to upload", false);
                } else if (!exists.test(name.get())) {
                    addLost(entry, objects.key(name.get()) + " is missing", true);
                }
            }
        }
        return arePagesIntact;
    }

    private void addLost(ManifestRange range, String reason, boolean isRecoverable) {
        var next =
                new LostOffsets(range.startOffset(), range.endOffset(), reason, 1, isRecoverable);
        lost = Optional.of(lost.map(earlier -> earlier.plus(next)).orElse(next));
    }
}
