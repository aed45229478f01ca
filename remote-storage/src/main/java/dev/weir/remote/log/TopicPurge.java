// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.ObjectName;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.StoredObject;

import java.util.ArrayList;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/// Deletes the objects of a topic that was deleted or is no longer tiered, as far as the topic's
/// tombstone in the metadata covers them. Blocks on the store.
///
/// A cluster that runs from copied disks has the original's prefix, so its tombstone may cover
/// objects that the original uses. Nothing is deleted if a manifest shows that.
///
/// A rollback of the metadata does not undo a purge. Of the purged records, only those remain that
/// local retention has not removed by the time that the leader finds the conflict.
///
/// @param maxVersion the highest version to delete, inclusive
/// @param deletedMs the wall-clock time at which the tombstone's delay began
public record TopicPurge(
        ObjectStore store, UUID formationId, UUID topicId, long maxVersion, long deletedMs) {

    /// Allows for late requests, and for the difference between the store's clock and the node's.
    private static final long LATE_WRITE_MS = 60 * 60_000;

    /// The result of a purge.
    public sealed interface Outcome {

        /// No covered object remains.
        record Done() implements Outcome {}

        /// Objects may remain, so the purge must run again.
        record Incomplete() implements Outcome {}

        /// Another history has written this manifest, and needs the objects.
        record InUse(String manifestKey) implements Outcome {}
    }

    /// @param mayContinue checked before each deletion
    /// @throws dev.weir.remote.store.ObjectStoreException if a request fails
    public Outcome run(BooleanSupplier mayContinue) {
        var partitions =
                store.listDirectories(PartitionKeys.topicPrefix(formationId, topicId)).stream()
                        .filter(name -> name.matches("\\d{1,9}"))
                        .map(
                                name ->
                                        new PartitionKeys(
                                                formationId,
                                                new TopicIdPartition(
                                                        topicId, Integer.parseInt(name))))
                        .toList();
        for (var keys : partitions) {
            var inUse = new ArrayList<String>();
            store.forEach(
                    keys.prefix(ObjectKind.MANIFEST),
                    object -> {
                        if (inUse.isEmpty() && isInUse(keys, object)) {
                            inUse.add(object.key());
                        }
                    });
            if (!inUse.isEmpty()) {
                return new Outcome.InUse(inUse.getFirst());
            }
        }
        var wasEmpty = new AtomicBoolean(true);
        for (var keys : partitions) {
            var objects = new PartitionObjects(store, keys);
            Predicate<ObjectName> delete =
                    name -> {
                        if (name.id().version() > maxVersion) {
                            return true;
                        }
                        wasEmpty.set(false);
                        boolean isAllowed = mayContinue.getAsBoolean();
                        if (isAllowed) {
                            objects.delete(name);
                        }
                        return isAllowed;
                    };
            // Manifests go first, so that a restore never starts on a partition that is half
            // deleted.
            objects.forEachManifest(
                    id -> {
                        var _ = delete.test(new ObjectName(ObjectKind.MANIFEST, id));
                    });
            if (!objects.listWhile(delete)) {
                break;
            }
            objects.checkpoints().stream()
                    .filter(checkpoint -> checkpoint.version() <= maxVersion)
                    .forEach(objects::delete);
        }
        return wasEmpty.get() ? new Outcome.Done() : new Outcome.Incomplete();
    }

    /// A newer manifest or page that cannot be read may refer to any object.
    private boolean isInUse(PartitionKeys keys, StoredObject object) {
        var id = keys.parse(object.key()).map(ObjectName::id).orElse(null);
        if (id == null) {
            return false;
        }
        if (id.version() <= maxVersion) {
            return object.lastModifiedMs() - deletedMs > LATE_WRITE_MS;
        }
        // If tiering was enabled again in this history, even the oldest object has a higher
        // version.
        var objects = new PartitionObjects(store, keys);
        var manifest = objects.manifest(id).orElse(null);
        if (manifest == null) {
            return true;
        }
        for (var range : manifest.ranges()) {
            var entries = objects.entries(range);
            var oldest = entries.stream().filter(entry -> !entry.isLost()).findFirst();
            if (entries.isEmpty() || oldest.isPresent()) {
                return oldest.map(entry -> entry.id().version() <= maxVersion).orElse(true);
            }
        }
        return false;
    }
}
