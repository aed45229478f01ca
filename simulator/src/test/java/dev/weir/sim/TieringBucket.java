// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.RemoteLogState;
import dev.weir.mistakes.model.StoredRecords;
import dev.weir.remote.format.Chunk;
import dev.weir.remote.format.ChunkIndex;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// The objects of a [TieringSimulation], as its checks see them: without faults, and decoded.
final class TieringBucket {

    /// A record in a data object or a local log.
    ///
    /// @param isAborted whether its chunk lists it as aborted
    record Stored(long offset, String value, boolean isAborted) {}

    /// The objects that a manifest refers to.
    ///
    /// @param keys the manifest, its pages and its data objects
    /// @param records by offset, from the committed start offset on
    record Contents(
            Set<String> keys, NavigableMap<Long, Stored> records, int pages, int lostRanges) {
        static Contents none() {
            return new Contents(Set.of(), new TreeMap<>(), 0, 0);
        }
    }

    private final NavigableMap<String, byte[]> objects = new TreeMap<>();

    /// Every object that was ever written.
    private final Map<String, byte[]> written = new HashMap<>();

    private final Map<String, List<Stored>> decoded = new HashMap<>();

    NavigableMap<String, byte[]> objects() {
        return objects;
    }

    void put(String key, byte[] bytes) {
        var previous = written.put(key, bytes);
        if (previous != null && !Arrays.equals(previous, bytes)) {
            throw new InvariantViolation("KEY_REWRITTEN", key + " has received other bytes");
        }
        objects.put(key, bytes);
    }

    /// Returns the keys of all objects that have been deleted.
    Set<String> deletedKeys() {
        var deleted = new HashSet<>(written.keySet());
        deleted.removeAll(objects.keySet());
        return deleted;
    }

    /// Returns the contents of a remote log, without the records of deleted data objects.
    Contents contents(PartitionKeys keys, RemoteLogState state) {
        if (state.isEmpty()) {
            return Contents.none();
        }
        var used = new TreeSet<String>();
        var id = ObjectId.manifestOf(state);
        var manifest = Manifest.decode(id, read(keys.key(ObjectKind.MANIFEST, id), used));
        var entries = new ArrayList<DataEntry>();
        for (var page : manifest.pages()) {
            entries.addAll(
                    ManifestPage.decode(page.id(), read(keys.key(page.object()), used))
                            .entriesFrom(page.startOffset()));
        }
        entries.addAll(manifest.entries());
        var records = new TreeMap<Long, Stored>();
        int lostRanges = 0;
        for (var entry : entries) {
            if (entry.isLost()) {
                lostRanges++;
                continue;
            }
            var key = keys.key(ObjectKind.DATA, entry.id());
            var bytes = read(key, used);
            if (!objects.containsKey(key)) {
                continue;
            }
            decoded.computeIfAbsent(key, _ -> decode(entry, bytes))
                    .forEach(record -> records.put(record.offset(), record));
        }
        return new Contents(
                used,
                new TreeMap<>(records.subMap(state.startOffset(), state.endOffset())),
                manifest.pages().size(),
                lostRanges);
    }

    /// Returns the values in the remaining data objects that any history has committed.
    Set<String> values() {
        var values = new HashSet<String>();
        objects.keySet()
                .forEach(
                        key ->
                                decoded.getOrDefault(key, List.of())
                                        .forEach(record -> values.add(record.value())));
        return values;
    }

    private byte[] read(String key, Set<String> used) {
        var bytes = written.get(key);
        if (bytes == null) {
            throw new InvariantViolation(
                    "OBJECT_MISSING", key + " is committed, but was never written");
        }
        used.add(key);
        return bytes;
    }

    private static List<Stored> decode(DataEntry entry, byte[] bytes) {
        var records = new ArrayList<Stored>();
        var index =
                ChunkIndex.decode(
                        entry, Arrays.copyOfRange(bytes, entry.indexPosition(), bytes.length));
        for (var part : index.chunks()) {
            var chunk =
                    Chunk.decode(part, ByteBuffer.wrap(bytes, part.position(), part.lengthBytes()));
            var aborted = chunk.aborted();
            StoredRecords.forEachRecord(
                    chunk.batches(),
                    record ->
                            records.add(
                                    new Stored(
                                            record.offset(),
                                            StoredRecords.text(record.value()),
                                            aborted.stream()
                                                    .anyMatch(
                                                            range ->
                                                                    range.firstOffset()
                                                                                    <= record
                                                                                            .offset()
                                                                            && record.offset()
                                                                                    < range
                                                                                            .markerOffset()))));
        }
        return records;
    }
}
