// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.remote.format.Chunk;
import dev.weir.remote.format.ChunkIndex;
import dev.weir.remote.format.CommitCheckpoint;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.DataObject;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ManifestRange;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.ObjectName;
import dev.weir.remote.format.PageSummary;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.format.RemoteFormatException;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Reads and writes the objects of one partition during one job. It keeps the last page that it has
/// read. Not thread-safe.
final class PartitionObjects {

    /// A job holds a manifest's bytes, its content, and both for its successor.
    private static final int MANIFEST_COPIES = 3;

    private final ObjectStore store;
    private final LongConsumer heap;
    private final PartitionKeys keys;
    private Optional<ManifestPage> lastPage = Optional.empty();

    PartitionObjects(ObjectStore store, PartitionKeys keys) {
        this(store, keys, _ -> {});
    }

    /// @param heap see [LocalLog#chargeHeap]. It gets what has no fixed size, unlike a page or a
    ///   listing.
    PartitionObjects(ObjectStore store, PartitionKeys keys, LongConsumer heap) {
        this.heap = heap;
        this.store = store;
        this.keys = keys;
    }

    /// Returns a manifest, or empty if it is missing or corrupt.
    Optional<Manifest> manifest(ObjectId id) {
        var manifest =
                ifIntact(
                        () ->
                                Manifest.decode(
                                        id,
                                        store.get(
                                                keys.key(ObjectKind.MANIFEST, id),
                                                Manifest.MAX_BYTES)));
        manifest.ifPresent(each -> chargeHeap(MANIFEST_COPIES * each.heapBytes()));
        return manifest;
    }

    void chargeHeap(long bytes) {
        heap.accept(bytes);
    }

    /// Returns a page, or empty if it is missing or corrupt.
    Optional<ManifestPage> page(PageSummary summary) {
        if (lastPage.filter(page -> page.id().equals(summary.id())).isEmpty()) {
            lastPage =
                    ifIntact(
                            () ->
                                    ManifestPage.decode(
                                            summary.id(),
                                            store.get(
                                                    key(summary.object()),
                                                    ManifestPage.MAX_BYTES)));
        }
        return lastPage;
    }

    /// Returns the unexpired entries of a range, or none if it is a page that is missing or
    /// corrupt.
    List<DataEntry> entries(ManifestRange range) {
        return switch (range) {
            case DataEntry entry -> List.of(entry);
            case PageSummary summary ->
                    page(summary)
                            .map(page -> page.entriesFrom(summary.startOffset()))
                            .orElse(List.of());
        };
    }

    /// Returns the last chunk of a data object, or empty if it is missing or corrupt.
    ///
    /// @param allocator returns a buffer of the given size for the chunk
    Optional<Chunk> lastChunk(DataEntry entry, IntFunction<ByteBuffer> allocator) {
        var key = keys.key(ObjectKind.DATA, entry.id());
        return ifIntact(
                () -> {
                    var last =
                            ChunkIndex.decode(
                                            entry,
                                            store.getRange(
                                                    key, entry.indexPosition(), entry.indexBytes()))
                                    .chunks()
                                    .getLast();
                    var buffer = allocator.apply(last.lengthBytes());
                    store.getRange(key, last.position(), List.of(buffer));
                    return Chunk.decode(last, buffer);
                });
    }

    void forEachManifest(Consumer<ObjectId> action) {
        store.forEach(
                keys.prefix(ObjectKind.MANIFEST),
                object -> keys.parse(object.key()).map(ObjectName::id).ifPresent(action));
    }

    List<CommitCheckpoint> checkpoints() {
        var checkpoints = new ArrayList<CommitCheckpoint>();
        store.forEach(
                keys.checkpointPrefix(),
                object -> keys.parseCheckpoint(object.key()).ifPresent(checkpoints::add));
        return checkpoints;
    }

    /// Lists the partition's data objects, pages and manifests until `visitor` returns false.
    ///
    /// @return whether the listing is complete
    boolean listWhile(Predicate<ObjectName> visitor) {
        return listWhile(keys.prefix(), visitor);
    }

    /// Like [#listWhile(Predicate)], for the objects of one kind.
    boolean listWhile(ObjectKind kind, Predicate<ObjectName> visitor) {
        return listWhile(keys.prefix(kind), visitor);
    }

    private boolean listWhile(String prefix, Predicate<ObjectName> visitor) {
        return store.listWhile(
                prefix, object -> keys.parse(object.key()).map(visitor::test).orElse(true));
    }

    void put(DataObject object) {
        store.put(keys.key(ObjectKind.DATA, object.entry().id()), object.content());
    }

    /// Writes the manifest last, so that one in the store is complete.
    void put(Manifest.Paginated next) {
        next.newPages()
                .forEach(page -> store.put(keys.key(ObjectKind.PAGE, page.id()), page.encode()));
        store.put(keys.key(ObjectKind.MANIFEST, next.manifest().id()), next.manifest().encode());
    }

    void put(CommitCheckpoint checkpoint) {
        store.put(keys.key(checkpoint), new byte[1]);
    }

    void delete(CommitCheckpoint checkpoint) {
        store.delete(keys.key(checkpoint));
    }

    void delete(ObjectName name) {
        store.delete(key(name));
    }

    String key(ObjectName name) {
        return keys.key(name);
    }

    static <T> Optional<T> ifIntact(Supplier<T> read) {
        try {
            return Optional.of(read.get());
        } catch (ObjectStoreException.NotFound
                | ObjectStoreException.WrongSize
                | RemoteFormatException e) {
            return Optional.empty();
        }
    }
}
