// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.MissingRange;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.common.TopicIdPartition;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.format.RemoteFormatException;
import dev.weir.remote.format.RemoteRange;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreLocation;
import dev.weir.remote.store.StoredObject;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;

/// Reads the remote logs that one cluster has uploaded, without that cluster's metadata. It changes
/// nothing, and the cluster may still be running. Methods block. Thread-safe.
///
/// A partition's log is that of its manifest with the highest version and leader epoch. That
/// manifest may not be committed, but its objects were stored before it, and hold only records
/// below the last stable offset.
///
/// @param store the objects below `location`; closed by the caller
/// @param asOfMs later manifests are ignored; in milliseconds since the Unix epoch, on the store's
///   clock. A cluster keeps a replaced manifest and its objects for `remote.log.delete.delay.ms`
record SourceBucket(
        StoreLocation location,
        ObjectStore store,
        UUID formationId,
        ClusterRetrier retrier,
        long asOfMs) {

    /// Reads the latest state.
    SourceBucket(
            StoreLocation location, ObjectStore store, UUID formationId, ClusterRetrier retrier) {
        this(location, store, formationId, retrier, Long.MAX_VALUE);
    }

    /// How often a partition is read again because its cluster has changed it meanwhile.
    private static final int MAX_ATTEMPTS = 20;

    /// A topic at its last upload.
    ///
    /// @param id 32 hexadecimal digits
    /// @param writtenAtMs the time of its last manifest, on the store's clock
    /// @param offsetCount the number of uploaded offsets in all partitions
    record Topic(String id, ManifestTopic description, long writtenAtMs, long offsetCount) {
        /// Returns the name by which `--topic` tells it from other topics of the same name.
        String label() {
            return TopicBackup.labelWithId(description.name(), id);
        }
    }

    private record Newest(
            Optional<Manifest> manifest, long writtenAtMs, Optional<String> failure) {}

    /// Returns the URL of the cluster's objects.
    String url() {
        return location.url() + "/" + formationId;
    }

    static Optional<UUID> parseId(String name) {
        return Optional.of(name)
                .filter(each -> each.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"))
                .map(UUID::fromString);
    }

    static UUID uuidOf(String topicId) {
        return new UUID(
                HexFormat.fromHexDigitsToLong(topicId, 0, 16),
                HexFormat.fromHexDigitsToLong(topicId, 16, 32));
    }

    PartitionKeys keys(String topicId, int partition) {
        return new PartitionKeys(formationId, new TopicIdPartition(uuidOf(topicId), partition));
    }

    /// Returns the topics that have a readable manifest, with the latest upload first.
    ///
    /// @param includesId tests a topic's id before its manifests are read
    List<Topic> topics(Predicate<String> includesId, BackupListener listener) {
        var ids =
                directories(PartitionKeys.clusterPrefix(formationId)).stream()
                        .filter(name -> parseId(name).isPresent())
                        .map(name -> name.replace("-", ""))
                        .filter(includesId)
                        .toList();
        var topics = new ConcurrentLinkedQueue<Topic>();
        ParallelTasks.run(
                ids,
                id -> topic(id, listener).ifPresent(topics::add),
                finished ->
                        listener.onProgress(
                                "reading the bucket: %,d of %,d topics"
                                        .formatted(finished, ids.size())));
        return topics.stream()
                .sorted(
                        Comparator.comparingLong(Topic::writtenAtMs)
                                .reversed()
                                .thenComparing(Topic::id))
                .toList();
    }

    private Optional<Topic> topic(String id, BackupListener listener) {
        var candidates = new ArrayList<Topic>();
        for (var name : directories(PartitionKeys.topicPrefix(formationId, uuidOf(id)))) {
            if (name.matches("\\d{1,9}")) {
                var newest = newest(keys(id, Integer.parseInt(name)));
                newest.failure.ifPresent(listener::onWarning);
                newest.manifest.ifPresent(
                        each ->
                                candidates.add(
                                        new Topic(
                                                id,
                                                each.topic(),
                                                newest.writtenAtMs,
                                                each.endOffset() - each.startOffset())));
            }
        }
        long offsetCount = candidates.stream().mapToLong(Topic::offsetCount).sum();
        return candidates.stream()
                .max(
                        Comparator.<Topic>comparingInt(each -> each.description.partitionCount())
                                .thenComparingLong(Topic::writtenAtMs))
                .map(each -> new Topic(id, each.description, each.writtenAtMs, offsetCount));
    }

    private List<String> directories(String prefix) {
        return retrier.call("list the tiered topics", () -> store.listDirectories(prefix));
    }

    /// Reads a partition's log, and checks that its objects exist and have the right size.
    SourceRemoteLog read(PartitionKeys keys) {
        var newest = newest(keys);
        for (int attempts = 1; ; attempts++) {
            var log = read(keys, newest);
            if (log.isIntact() || attempts == MAX_ATTEMPTS) {
                return log;
            }
            var again = newest(keys);
            if (again.equals(newest)) {
                return log;
            }
            newest = again;
        }
    }

    private Newest newest(PartitionKeys keys) {
        for (int attempts = 1; ; attempts++) {
            try {
                return firstReadable(keys);
            } catch (ObjectStoreException.NotFound e) {
                // A running cluster deletes the manifests that it has replaced.
                if (attempts == MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private Newest firstReadable(PartitionKeys keys) {
        Optional<String> failure = Optional.empty();
        var manifests = list(store, keys, ObjectKind.MANIFEST, retrier);
        // Only a partition that never had records can be attached. If it has uploaded any with a
        // lower version, a restore's manifest is left from an abandoned attempt.
        if (!manifests.isEmpty() && manifests.firstKey().version() < RemoteLogCopier.VERSION) {
            manifests.keySet().removeIf(id -> id.version() == RemoteLogCopier.VERSION);
        }
        if (manifests.values().removeIf(each -> each.lastModifiedMs() > asOfMs)
                && manifests.isEmpty()) {
            failure =
                    Optional.of(
                            "%s/%s has no manifest from before %s: its first upload was later, or remote.log.delete.delay.ms has passed"
                                    .formatted(
                                            location.url(),
                                            keys.prefix(),
                                            Instant.ofEpochMilli(asOfMs)));
        }
        for (var listed : manifests.descendingMap().entrySet()) {
            var key = listed.getValue().key();
            try {
                return new Newest(
                        Optional.of(Manifest.decode(listed.getKey(), get(key, Manifest.MAX_BYTES))),
                        listed.getValue().lastModifiedMs(),
                        failure);
            } catch (RemoteFormatException | ObjectStoreException.WrongSize e) {
                failure = Optional.of(location.url() + "/" + key + ": " + e.getMessage());
            }
        }
        return new Newest(Optional.empty(), 0, failure);
    }

    private SourceRemoteLog read(PartitionKeys keys, Newest newest) {
        var stored = list(store, keys, ObjectKind.DATA, retrier);
        if (newest.manifest.isEmpty()) {
            // Objects of a single version are an upload that never finished.
            boolean hadManifest =
                    !stored.isEmpty() && stored.firstKey().version() < stored.lastKey().version();
            return new SourceRemoteLog(
                    0,
                    List.of(),
                    List.of(),
                    newest.failure.or(
                            () ->
                                    Optional.of(
                                                    "%s/%s has records, but no manifest"
                                                            .formatted(
                                                                    location.url(), keys.prefix()))
                                            .filter(_ -> hadManifest)));
        }
        var manifest = newest.manifest.get();
        var entries = new ArrayList<DataEntry>();
        var damaged = new ArrayList<MissingRange>();
        for (var page : manifest.pages()) {
            try {
                entries.addAll(
                        ManifestPage.decode(
                                        page.id(),
                                        get(keys.key(page.object()), ManifestPage.MAX_BYTES))
                                .entriesFrom(manifest.startOffset()));
            } catch (RemoteFormatException
                    | ObjectStoreException.NotFound
                    | ObjectStoreException.WrongSize e) {
                damaged.add(missing(page, String.valueOf(e.getMessage())));
                entries.add(
                        DataEntry.lost(
                                page.startOffset(),
                                page.endOffset(),
                                page.lastLeaderEpoch(),
                                page.retentionTimestampMs()));
            }
        }
        entries.addAll(manifest.entries());
        entries.replaceAll(
                entry -> {
                    var object = stored.get(entry.id());
                    if (entry.isLost()
                            || (object != null && object.sizeBytes() == entry.objectBytes())) {
                        return entry;
                    }
                    damaged.add(
                            missing(
                                    entry,
                                    "%s/%s %s"
                                            .formatted(
                                                    location.url(),
                                                    keys.key(ObjectKind.DATA, entry.id()),
                                                    object == null
                                                            ? "is missing"
                                                            : "has the wrong size")));
                    return DataEntry.lost(
                            entry.startOffset(),
                            entry.endOffset(),
                            entry.lastLeaderEpoch(),
                            entry.retentionTimestampMs());
                });
        damaged.sort(Comparator.comparingLong(MissingRange::fromOffset));
        return new SourceRemoteLog(manifest.startOffset(), entries, damaged, newest.failure);
    }

    private static MissingRange missing(RemoteRange range, String detail) {
        return new MissingRange(
                range.startOffset(), range.endOffset(), MissingRange.Cause.NOT_IN_BUCKET, detail);
    }

    private byte[] get(String key, int maxBytes) {
        return retrier.call("read a remote log", () -> store.get(key, maxBytes));
    }

    /// Lists a partition's objects of one kind.
    static NavigableMap<ObjectId, StoredObject> list(
            ObjectStore store, PartitionKeys keys, ObjectKind kind, ClusterRetrier retrier) {
        var objects = new TreeMap<ObjectId, StoredObject>();
        retrier.run(
                "list a remote log",
                () ->
                        store.forEach(
                                keys.prefix(kind),
                                each ->
                                        keys.parse(each.key())
                                                .ifPresent(name -> objects.put(name.id(), each))));
        return objects;
    }
}
