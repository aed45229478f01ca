// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Stores a backup in an [ObjectStore] (ADR 0068).
///
/// A request that has timed out can take effect later, and a writer can lose its lock unnoticed.
/// Neither may undo a later write, so segments and manifests are never overwritten:
///
/// - An extended segment is a new object, whose key ends with its size and checksum.
/// - Each manifest and checkpoint is a new object, whose key ends with the lock's token and a
///   sequence number. The highest key is the current one. A writer first copies both under its own
///   token, which hides anything that an earlier writer stores afterwards.
///
/// The plain file names of an uploaded backup directory are accepted too.
///
/// Readers take no lock. A verification or restore fails if a concurrent `create` removes expired
/// records before they are read, so scheduled runs must be paused during a restore.
final class BucketBackupStorage implements BackupStorage {
    /// A segment is held in memory, and extending one downloads it and uploads it again.
    private static final Tuning TUNING = new Tuning(8 << 20, 1 << 20, Duration.ofSeconds(10));

    private static final List<String> VERSIONED = List.of(MANIFEST, CHECKPOINT);
    private static final Pattern SEGMENT_KEY =
            Pattern.compile(SEGMENTS + "/(" + BackupSegment.FILE_NAME + ")(\\.\\d+-[0-9a-f]{8})?");
    private static final int RANGE_BYTES = 4 << 20;
    private static final String REMEDY =
            "correct this and run the command again; completed backups are intact";

    private final ObjectStore store;
    private final String location;
    private final ClusterRetrier retrier;
    private final @Nullable BucketBackupLock lock;

    /// The sizes of the objects by key, from one listing and this instance's changes.
    private final NavigableMap<String, Long> sizes = new ConcurrentSkipListMap<>();

    private long sequence;

    private BucketBackupStorage(
            ObjectStore store,
            String location,
            ClusterRetrier retrier,
            @Nullable BucketBackupLock lock) {
        this.store = store;
        this.location = location;
        this.retrier = retrier.withRemedy(REMEDY);
        this.lock = lock;
    }

    /// Locks a location. The result owns `store`.
    ///
    /// @throws BackupException if it is in use, or holds other objects than a backup
    static BucketBackupStorage openForWriting(
            ObjectStore store, String location, ClusterRetrier retrier, Clock clock) {
        var opening = retrier.withRemedy(REMEDY);
        if (!opening.callFirst("open the backup", () -> holdsBackup(store))) {
            opening.run("open the backup", () -> requireEmpty(store, location));
        }
        var lock =
                BucketBackupLock.acquire(
                        store,
                        location,
                        opening,
                        clock,
                        VERSIONED.stream().map(BucketBackupStorage::versionsOf).toList());
        try {
            var storage = new BucketBackupStorage(store, location, retrier, lock);
            storage.index("");
            for (var name : VERSIONED) {
                storage.putVersion(name, storage.read(name, Integer.MAX_VALUE).orElse(new byte[0]));
            }
            // An earlier writer may have added segments until its manifests were hidden.
            storage.index(SEGMENTS + "/");
            return storage;
        } catch (RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /// Opens a location without writing to it. The result owns `store`.
    static BucketBackupStorage openForReading(
            ObjectStore store, String location, ClusterRetrier retrier) {
        var storage = new BucketBackupStorage(store, location, retrier, null);
        if (storage.retrier.callFirst("open the backup", () -> holdsBackup(store))) {
            storage.index("");
        }
        return storage;
    }

    private static void requireEmpty(ObjectStore store, String location) {
        store.forEach(
                "",
                each -> {
                    throw BackupException.notEmpty(location, each.key());
                });
    }

    private static boolean holdsBackup(ObjectStore store) {
        if (Stream.of(BucketBackupLock.DIRECTORY, versionsOf(MANIFEST))
                .anyMatch(each -> store.anyMatch(each, _ -> true))) {
            return true;
        }
        try {
            var _ = store.getRange(MANIFEST, 0, 1);
            return true;
        } catch (ObjectStoreException.NotFound _) {
            return false;
        }
    }

    private void index(String prefix) {
        retrier.run(
                "list the backup",
                () -> store.forEach(prefix, each -> sizes.put(each.key(), each.sizeBytes())));
    }

    private NavigableMap<String, Long> startingWith(String prefix) {
        return sizes.subMap(prefix, true, prefix + Character.MAX_VALUE, false);
    }

    private static String versionsOf(String name) {
        return name + "s/";
    }

    @Override
    public Tuning tuning() {
        return TUNING;
    }

    @Override
    public String location() {
        return location;
    }

    @Override
    public Optional<byte[]> read(String name, int maxBytes) {
        if (!VERSIONED.contains(name)) {
            return get(name, maxBytes);
        }
        var key = currentKey(name);
        while (true) {
            var bytes = get(key, maxBytes);
            if (bytes.isPresent()) {
                return bytes.filter(each -> each.length > 0);
            }
            // A writer may have replaced it since the listing.
            var next = currentKey(name);
            if (!next.equals(key)) {
                key = next;
            } else if (key.equals(name)) {
                return Optional.empty();
            } else {
                throw BackupException.damaged(
                        location + "/" + key, "the object is listed, but missing");
            }
        }
    }

    private String currentKey(String name) {
        index(versionsOf(name));
        var versions = startingWith(versionsOf(name));
        return versions.isEmpty() ? name : versions.lastKey();
    }

    private Optional<byte[]> get(String key, int maxBytes) {
        try {
            return Optional.of(retrier.call("read the backup", () -> store.get(key, maxBytes)));
        } catch (ObjectStoreException.NotFound _) {
            return Optional.empty();
        }
    }

    @Override
    public void replace(String name, byte[] bytes) {
        if (VERSIONED.contains(name)) {
            putVersion(name, bytes);
        } else {
            put(name, List.of(ByteBuffer.wrap(bytes)));
        }
    }

    /// @param bytes empty if the file does not exist
    private void putVersion(String name, byte[] bytes) {
        var held = Objects.requireNonNull(lock, "the backup is open for reading");
        var key =
                String.format(
                        Locale.ROOT, "%s%s-%010d", versionsOf(name), held.token(), sequence++);
        put(key, List.of(ByteBuffer.wrap(bytes)));
        retrier.run("check the backup's lock", held::requireHeld);

        startingWith(versionsOf(name)).headMap(key).keySet().forEach(this::remove);
        if (sizes.containsKey(name)) {
            remove(name);
        }
    }

    private void put(String key, List<ByteBuffer> content) {
        retrier.run("write the backup", () -> store.put(key, content));
        sizes.put(key, content.stream().mapToLong(ByteBuffer::remaining).sum());
    }

    private void remove(String key) {
        retrier.run("clean up the backup", () -> store.delete(key));
        sizes.remove(key);
    }

    @Override
    public List<String> list(String prefix) {
        return List.copyOf(startingWith(prefix).keySet());
    }

    @Override
    public void delete(String name) {
        if (VERSIONED.contains(name)) {
            putVersion(name, new byte[0]);
        } else {
            remove(name);
        }
    }

    /// Also keeps longer objects of a used file. A later writer can store the same key again, and a
    /// late deletion would remove its object.
    @Override
    public void retainSegments(List<BackupSegment> used) {
        var kept =
                used.stream()
                        .flatMap(each -> find(each).stream())
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet());
        var usedBytes =
                used.stream()
                        .collect(
                                Collectors.toMap(
                                        BackupSegment::file, BackupSegment::sizeBytes, Math::max));
        var unused = new ArrayList<String>();
        sizes.forEach(
                (key, sizeBytes) -> {
                    var parts = SEGMENT_KEY.matcher(key);
                    if (parts.matches()
                            && !kept.contains(key)
                            && sizeBytes
                                    <= usedBytes.getOrDefault(parts.group(1), Long.MAX_VALUE)) {
                        unused.add(key);
                    }
                });
        ParallelTasks.run(unused, this::remove, _ -> {});
    }

    private static String keyOf(BackupSegment segment) {
        return String.format(
                Locale.ROOT,
                "%s/%s.%d-%08x",
                SEGMENTS,
                segment.file(),
                segment.sizeBytes(),
                segment.checksum());
    }

    /// Returns the key and size of the segment's own object, or else of the longest one of its
    /// file.
    private Optional<Map.Entry<String, Long>> find(BackupSegment segment) {
        var key = keyOf(segment);
        var sizeBytes = sizes.get(key);
        return sizeBytes != null
                ? Optional.of(Map.entry(key, sizeBytes))
                : startingWith(SEGMENTS + "/" + segment.file()).entrySet().stream()
                        .max(Map.Entry.comparingByValue());
    }

    @Override
    public OptionalLong storedBytes(BackupSegment segment) {
        if (lock == null
                && find(segment).filter(each -> each.getValue() >= segment.sizeBytes()).isEmpty()) {
            // A reader's manifest can be newer than its listing.
            index(SEGMENTS + "/");
        }
        return find(segment).stream().mapToLong(Map.Entry::getValue).findFirst();
    }

    private byte[] readRange(BackupSegment segment, long position, int lengthBytes) {
        var key = find(segment).map(Map.Entry::getKey).orElse(keyOf(segment));
        try {
            return retrier.call(
                    "read the backup", () -> store.getRange(key, position, lengthBytes));
        } catch (ObjectStoreException.NotFound e) {
            if (lock == null) {
                // A writer may have replaced the object by a longer one.
                index(SEGMENTS + "/");
                sizes.remove(key);
                var other = find(segment);
                if (other.isPresent()) {
                    return retrier.call(
                            "read the backup",
                            () -> store.getRange(other.get().getKey(), position, lengthBytes));
                }
            }
            throw new BackupException(
                    "%s/%s was deleted while the command ran: stop 'weir backup create', and run the command again"
                            .formatted(location, key),
                    e);
        }
    }

    @Override
    public InputStream readSegment(BackupSegment segment) {
        return new SegmentInput(segment);
    }

    @Override
    public SegmentOutput createSegment(String file) {
        return new ObjectOutput();
    }

    @Override
    public SegmentOutput resumeSegment(BackupSegment segment) {
        var output = new ObjectOutput();
        output.content.add(
                ByteBuffer.wrap(readRange(segment, 0, Math.toIntExact(segment.sizeBytes()))));
        return output;
    }

    @Override
    public void close() {
        if (lock != null) {
            lock.close();
        }
        store.close();
    }

    /// Downloads a segment one range at a time.
    private final class SegmentInput extends InputStream {
        private final BackupSegment segment;
        private ByteArrayInputStream range = new ByteArrayInputStream(new byte[0]);
        private long position;

        SegmentInput(BackupSegment segment) {
            this.segment = segment;
        }

        private ByteArrayInputStream current() {
            if (range.available() == 0 && position < segment.sizeBytes()) {
                int lengthBytes = (int) Math.min(RANGE_BYTES, segment.sizeBytes() - position);
                range = new ByteArrayInputStream(readRange(segment, position, lengthBytes));
                position += lengthBytes;
            }
            return range;
        }

        @Override
        public int read() {
            return current().read();
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            return current().read(target, offset, length);
        }
    }

    private final class ObjectOutput implements SegmentOutput {
        private final List<ByteBuffer> content = new ArrayList<>();

        @Override
        public void write(ByteBuffer bytes) {
            content.add(ByteBuffer.allocate(bytes.remaining()).put(bytes).flip());
        }

        @Override
        public void flush(BackupSegment segment) {
            put(keyOf(segment), content);
        }

        @Override
        public void close() {
            content.clear();
        }
    }
}
