// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.cli.backup.core.SchemaBackup;
import dev.weir.cli.schema.copy.RegistryExport;
import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.file.DurableFiles;
import dev.weir.file.PrivateDirectories;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Gives the `weir backup` commands access to the files of a backup, and locks their directory
/// while it is open. There are four kinds of file:
///
/// - *Segments* hold the record batches.
/// - The *schema file* holds the contents of the schema registry.
/// - The *manifest* describes the last completed backup and refers to its segments.
/// - The *checkpoint* records the progress of an unfinished backup.
///
/// Bytes that the manifest refers to are never changed, and the manifest is replaced atomically, so
/// a crash at any time leaves the last completed backup intact. [BackupPruner] decides which data a
/// backup keeps, but only this class deletes or truncates files.
///
/// Not thread-safe, except for the methods that access segments.
public final class BackupDirectory implements AutoCloseable {
    private static final String MANIFEST = "backup.manifest";
    private static final String CHECKPOINT = "backup.checkpoint";
    private static final String LOCK = "backup.lock";
    private static final String SEGMENTS = "segments";

    /// The entries that a directory may have before the first checkpoint is written.
    private static final Set<String> INITIAL_ENTRIES =
            Set.of(LOCK, CHECKPOINT + ".tmp", "lost+found");

    private final Path root;
    private final @Nullable FileChannel lock;

    /// The longest part of each segment file that any version used when the run began.
    private volatile Map<String, Long> usedBytes = Map.of();

    private BackupDirectory(Path root, @Nullable FileChannel lock) {
        this.root = root;
        this.lock = lock;
    }

    /// Opens a directory exclusively, and creates it if necessary.
    ///
    /// @throws BackupException if it is in use, or contains other files than a backup
    public static BackupDirectory openForWriting(Path root) {
        try {
            if (Files.notExists(root)) {
                PrivateDirectories.create(root);
                DurableFiles.syncParent(root);
            }
            requireBackupOrEmpty(root);
            return new BackupDirectory(
                    root, lock(root, FileChannel.open(root.resolve(LOCK), CREATE, WRITE), false));
        } catch (IOException e) {
            throw BackupException.cannotWrite(root, e);
        }
    }

    /// Opens a directory for reading, which needs no write permission. Other readers are allowed.
    ///
    /// @throws BackupException if a backup is being written to it
    public static BackupDirectory openForReading(Path root) {
        var file = root.resolve(LOCK);
        try {
            return new BackupDirectory(
                    root,
                    Files.exists(file) ? lock(root, FileChannel.open(file, READ), true) : null);
        } catch (IOException e) {
            throw BackupException.cannotRead(file, e);
        }
    }

    private static void requireBackupOrEmpty(Path root) throws IOException {
        if (!Files.isDirectory(root)) {
            throw new BackupException(
                    root + " is not a directory: specify an empty or new directory");
        }
        try (var entries = Files.list(root)) {
            var names =
                    entries.map(each -> String.valueOf(each.getFileName()))
                            .filter(name -> !INITIAL_ENTRIES.contains(name))
                            .sorted()
                            .toList();
            if (!names.isEmpty() && !names.contains(MANIFEST) && !names.contains(CHECKPOINT)) {
                throw new BackupException(
                        "%s is not empty and holds no backup (it contains %s): specify an empty or new directory"
                                .formatted(root, names.getFirst()));
            }
        }
    }

    private static FileChannel lock(Path root, FileChannel channel, boolean isShared)
            throws IOException {
        boolean isLocked = false;
        try {
            isLocked = channel.tryLock(0, Long.MAX_VALUE, isShared) != null;
        } catch (OverlappingFileLockException _) {
            // This process holds the lock already.
        } finally {
            if (!isLocked) {
                channel.close();
            }
        }
        if (!isLocked) {
            throw new BackupException(
                    root
                            + " is in use by another 'weir backup' command: wait until it has"
                            + " finished");
        }
        return channel;
    }

    /// Returns the last completed backup.
    ///
    /// @throws BackupException if there is none, or its manifest is damaged or has a newer format
    public BackupManifest requireManifest() {
        return manifest()
                .orElseThrow(
                        () ->
                                new BackupException(
                                        Files.exists(root.resolve(CHECKPOINT))
                                                ? "the first backup in %s is incomplete: run 'weir backup create' again to finish it"
                                                        .formatted(root)
                                                : "there is no backup in %s, because %s is missing: specify a directory that 'weir backup create' has written"
                                                        .formatted(root, MANIFEST)));
    }

    Path root() {
        return root;
    }

    Optional<BackupManifest> manifest() {
        return read(root.resolve(MANIFEST));
    }

    /// Returns the last checkpoint. It is obsolete unless its run is later than the manifest's.
    Optional<BackupManifest> checkpoint() {
        return read(root.resolve(CHECKPOINT));
    }

    private Optional<BackupManifest> read(Path file) {
        if (!Files.isDirectory(root) || Files.notExists(file)) {
            return Optional.empty();
        }
        try (var in = Files.newInputStream(file)) {
            // An oversized file is cut off, and then fails the frame's length check.
            return Optional.of(
                    ManifestCodec.decode(
                            file, in.readNBytes(ChecksummedFrame.MAX_PAYLOAD_BYTES + 1024)));
        } catch (IOException e) {
            throw BackupException.cannotRead(file, e);
        }
    }

    /// Starts or resumes a run. Deletes the files that an earlier run wrote but did not record.
    void begin(BackupManifest completed, BackupManifest checkpoint) {
        // The checkpoint comes first, because it marks the directory as a backup.
        write(CHECKPOINT, checkpoint);
        var sizes = new HashMap<String, Long>();
        for (var manifest : List.of(completed, checkpoint)) {
            manifest.topics().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .flatMap(partition -> partition.segments().stream())
                    .forEach(each -> sizes.merge(each.file(), each.sizeBytes(), Math::max));
        }
        usedBytes = sizes;
        try {
            // The root may have been created by the operator, with wider permissions.
            PrivateDirectories.create(root.resolve(SEGMENTS));
            deleteSegmentsExcept(sizes.keySet());
        } catch (IOException e) {
            throw BackupException.cannotWrite(root.resolve(SEGMENTS), e);
        }
    }

    /// Durably records the progress of a run. The contents of its segments must be flushed.
    void saveCheckpoint(BackupManifest checkpoint) {
        write(CHECKPOINT, checkpoint);
    }

    /// Durably replaces the backup, and then deletes the files that it no longer uses. The contents
    /// of its segments must be flushed.
    void commit(BackupManifest manifest) {
        write(MANIFEST, manifest);
        try {
            var _ = Files.deleteIfExists(root.resolve(CHECKPOINT));
            deleteSegmentsExcept(manifest.files());
            deleteSchemasExcept(manifest.schemas());
        } catch (IOException e) {
            throw BackupException.cannotWrite(root, e);
        }
    }

    private void write(String name, BackupManifest manifest) {
        try {
            if (Files.exists(root.resolve(SEGMENTS))) {
                // The names of new segment files must be durable before anything refers to them.
                DurableFiles.syncDirectory(root.resolve(SEGMENTS));
                DurableFiles.syncDirectory(root);
            }
            DurableFiles.replace(
                    root.resolve(name),
                    ManifestCodec.encode(manifest),
                    PrivateDirectories.fileAttributes(root));
        } catch (IOException e) {
            throw BackupException.cannotWrite(root.resolve(name), e);
        }
    }

    private void deleteSegmentsExcept(Set<String> used) throws IOException {
        try (var files = Files.newDirectoryStream(root.resolve(SEGMENTS))) {
            for (var file : files) {
                var name = String.valueOf(file.getFileName());
                if (!used.contains(name) && BackupSegment.FILE_NAME.matcher(name).matches()) {
                    Files.delete(file);
                }
            }
        }
    }

    /// Returns whether a segment may be extended, because no version uses a longer part of its
    /// file.
    boolean isAppendable(BackupSegment segment) {
        return usedBytes.getOrDefault(segment.file(), 0L) <= segment.sizeBytes();
    }

    /// Opens an appendable segment at its end, and discards the bytes that an interrupted run wrote
    /// after it.
    FileChannel openForAppending(BackupSegment segment) throws IOException {
        if (!isAppendable(segment)) {
            throw new IllegalStateException("another version uses more of " + segment);
        }
        var channel = FileChannel.open(segmentPath(segment.file()), WRITE);
        try {
            return channel.truncate(segment.sizeBytes()).position(segment.sizeBytes());
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /// Durably writes a schema file, which becomes part of the backup with the next [#commit].
    SchemaBackup writeSchemas(RegistryExport export) {
        try {
            var bytes = SchemaFileCodec.encode(export);
            var sha256 = SchemaFileCodec.sha256(bytes);
            DurableFiles.replace(
                    schemaFile(sha256), bytes, PrivateDirectories.fileAttributes(root));
            return new SchemaBackup(sha256, export.versions().size(), null, false);
        } catch (IOException e) {
            throw BackupException.cannotWrite(root, e);
        }
    }

    /// Reads the schemas of a backup.
    ///
    /// @throws BackupException if their file is missing or corrupt
    RegistryExport readSchemas(BackupManifest manifest) {
        var schemas = manifest.schemas();
        var sha256 = schemas == null ? null : schemas.sha256();
        if (sha256 == null) {
            return RegistryExport.EMPTY;
        }
        var file = schemaFile(sha256);
        try {
            var bytes = Files.readAllBytes(file);
            if (!SchemaFileCodec.sha256(bytes).equals(sha256)) {
                throw BackupException.damaged(file, "its checksum does not match");
            }
            return SchemaFileCodec.decode(bytes);
        } catch (NoSuchFileException _) {
            throw BackupException.damaged(file, "the file is missing");
        } catch (IOException e) {
            throw BackupException.cannotRead(file, e);
        }
    }

    private void deleteSchemasExcept(@Nullable SchemaBackup used) throws IOException {
        var sha256 = used == null ? null : used.sha256();
        try (var files =
                Files.newDirectoryStream(root, "schemas-" + "[0-9a-f]".repeat(64) + ".gz{,.tmp}")) {
            for (var file : files) {
                if (sha256 == null || !file.equals(schemaFile(sha256))) {
                    Files.delete(file);
                }
            }
        }
    }

    private Path schemaFile(String sha256) {
        return root.resolve("schemas-" + sha256 + ".gz");
    }

    /// Durably saves [FormerSettings] of one kind.
    void writeSettings(String kind, BackupManifest settings) {
        write(settingsFile(kind, settings.run()), settings);
    }

    Optional<BackupManifest> readSettings(String kind, int run) {
        return read(root.resolve(settingsFile(kind, run)));
    }

    /// Returns the runs that have [FormerSettings] of one kind, in ascending order.
    List<Integer> settingsRuns(String kind) {
        var pattern = Pattern.compile(kind + "-(\\d{1,9})\\.manifest");
        try (var files = Files.list(root)) {
            return files.map(each -> pattern.matcher(String.valueOf(each.getFileName())))
                    .filter(Matcher::matches)
                    .map(name -> Integer.valueOf(name.group(1)))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw BackupException.cannotRead(root, e);
        }
    }

    void deleteSettings(String kind, int run) {
        var file = root.resolve(settingsFile(kind, run));
        try {
            var _ = Files.deleteIfExists(file);
        } catch (IOException e) {
            throw BackupException.cannotWrite(file, e);
        }
    }

    private static String settingsFile(String kind, int run) {
        return kind + "-" + run + ".manifest";
    }

    Path segmentPath(String file) {
        return root.resolve(SEGMENTS).resolve(file);
    }

    /// Checks that a segment's file exists and is long enough, without reading it.
    void requirePresent(BackupSegment segment) {
        var file = segmentPath(segment.file());
        try {
            long sizeBytes = Files.size(file);
            if (sizeBytes < segment.sizeBytes()) {
                throw BackupException.damaged(
                        file,
                        "the file is truncated to %d of %d bytes"
                                .formatted(sizeBytes, segment.sizeBytes()));
            }
        } catch (NoSuchFileException _) {
            throw BackupException.damaged(file, "the file is missing");
        } catch (IOException e) {
            throw BackupException.cannotRead(file, e);
        }
    }

    /// Releases the lock.
    @Override
    public void close() {
        try {
            if (lock != null) {
                lock.close();
            }
        } catch (IOException e) {
            throw BackupException.cannotWrite(root.resolve(LOCK), e);
        }
    }
}
