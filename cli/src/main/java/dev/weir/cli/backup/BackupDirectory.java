// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static dev.weir.cli.backup.BackupStorage.CHECKPOINT;
import static dev.weir.cli.backup.BackupStorage.MANIFEST;
import static dev.weir.cli.backup.BackupStorage.SEGMENTS;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.cli.backup.core.SchemaBackup;
import dev.weir.cli.schema.copy.RegistryExport;
import dev.weir.common.checksum.ChecksummedFrame;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Gives the `weir backup` commands access to the files of a backup, which a [BackupStorage] holds
/// in a file system or a bucket. There are four kinds of file:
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
    private static final Pattern SCHEMA_FILE =
            Pattern.compile("schemas-[0-9a-f]{64}\\.gz(\\.tmp)?");

    private final BackupStorage storage;

    /// The longest part of each segment file that any version used when the run began.
    private volatile Map<String, Long> usedBytes = Map.of();

    /// @param storage closed by [#close]
    BackupDirectory(BackupStorage storage) {
        this.storage = storage;
    }

    /// Opens a directory exclusively, and creates it if necessary.
    ///
    /// @throws BackupException if it is in use, or contains other files than a backup
    public static BackupDirectory openForWriting(Path root) {
        return new BackupDirectory(FileBackupStorage.openForWriting(root));
    }

    /// Opens a directory for reading, which needs no write permission. Other readers are allowed.
    ///
    /// @throws BackupException if a backup is being written to it
    public static BackupDirectory openForReading(Path root) {
        return new BackupDirectory(FileBackupStorage.openForReading(root));
    }

    /// Returns the last completed backup.
    ///
    /// @throws BackupException if there is none, or its manifest is damaged or has a newer format
    public BackupManifest requireManifest() {
        return manifest()
                .orElseThrow(
                        () ->
                                new BackupException(
                                        checkpoint().isPresent()
                                                ? "the first backup in %s is incomplete: run 'weir backup create' again to finish it"
                                                        .formatted(root())
                                                : "there is no backup in %s, because %s is missing: specify a directory that 'weir backup create' has written"
                                                        .formatted(root(), MANIFEST)));
    }

    /// Returns the path or URL of the backup.
    String root() {
        return storage.location();
    }

    BackupStorage.Tuning tuning() {
        return storage.tuning();
    }

    private String locationOf(String name) {
        return root() + "/" + name;
    }

    Optional<BackupManifest> manifest() {
        return read(MANIFEST);
    }

    /// Returns the last checkpoint. It is obsolete unless its run is later than the manifest's.
    Optional<BackupManifest> checkpoint() {
        return read(CHECKPOINT);
    }

    private Optional<BackupManifest> read(String name) {
        try {
            // An oversized file is cut off, and then fails the frame's length check.
            return storage.read(name, ChecksummedFrame.MAX_PAYLOAD_BYTES + 1024)
                    .map(bytes -> ManifestCodec.decode(locationOf(name), bytes));
        } catch (IOException e) {
            throw BackupException.cannotRead(locationOf(name), e);
        }
    }

    /// Starts or resumes a run. Deletes the files that an earlier run wrote but did not record.
    void begin(BackupManifest completed, BackupManifest checkpoint) {
        // The checkpoint comes first, because it marks the directory as a backup.
        write(CHECKPOINT, checkpoint);
        var used = new ArrayList<>(completed.segments());
        used.addAll(checkpoint.segments());
        usedBytes =
                used.stream()
                        .collect(
                                Collectors.toMap(
                                        BackupSegment::file, BackupSegment::sizeBytes, Math::max));
        try {
            storage.retainSegments(used);
        } catch (IOException e) {
            throw BackupException.cannotWrite(locationOf(SEGMENTS), e);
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
            storage.delete(CHECKPOINT);
            storage.retainSegments(manifest.segments());
            deleteSchemasExcept(manifest.schemas());
        } catch (IOException e) {
            throw BackupException.cannotWrite(root(), e);
        }
    }

    private void write(String name, BackupManifest manifest) {
        try {
            storage.replace(name, ManifestCodec.encode(manifest));
        } catch (IOException e) {
            throw BackupException.cannotWrite(locationOf(name), e);
        }
    }

    BackupStorage.SegmentOutput createSegment(String file) throws IOException {
        return storage.createSegment(file);
    }

    InputStream readSegment(BackupSegment segment) throws IOException {
        return storage.readSegment(segment);
    }

    /// Returns whether a segment may be extended, because no version uses a longer part of its
    /// file.
    boolean isAppendable(BackupSegment segment) {
        return usedBytes.getOrDefault(segment.file(), 0L) <= segment.sizeBytes();
    }

    /// Opens an appendable segment at its end, and discards the bytes that an interrupted run wrote
    /// after it.
    BackupStorage.SegmentOutput openForAppending(BackupSegment segment) throws IOException {
        if (!isAppendable(segment)) {
            throw new IllegalStateException("another version uses more of " + segment);
        }
        return storage.resumeSegment(segment);
    }

    /// Durably writes a schema file, which becomes part of the backup with the next [#commit].
    SchemaBackup writeSchemas(RegistryExport export) {
        try {
            var bytes = SchemaFileCodec.encode(export);
            var sha256 = SchemaFileCodec.sha256(bytes);
            storage.replace(schemaFile(sha256), bytes);
            return new SchemaBackup(sha256, export.versions().size(), null, false);
        } catch (IOException e) {
            throw BackupException.cannotWrite(root(), e);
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
        var file = locationOf(schemaFile(sha256));
        try {
            var bytes =
                    storage.read(schemaFile(sha256), Integer.MAX_VALUE)
                            .orElseThrow(
                                    () -> BackupException.damaged(file, "the file is missing"));
            if (!SchemaFileCodec.sha256(bytes).equals(sha256)) {
                throw BackupException.damaged(file, "its checksum does not match");
            }
            return SchemaFileCodec.decode(bytes);
        } catch (IOException e) {
            throw BackupException.cannotRead(file, e);
        }
    }

    private void deleteSchemasExcept(@Nullable SchemaBackup used) throws IOException {
        var sha256 = used == null ? null : used.sha256();
        for (var name : storage.list("schemas-")) {
            if (SCHEMA_FILE.matcher(name).matches()
                    && (sha256 == null || !name.equals(schemaFile(sha256)))) {
                storage.delete(name);
            }
        }
    }

    private static String schemaFile(String sha256) {
        return "schemas-" + sha256 + ".gz";
    }

    /// Durably saves [FormerSettings] of one kind.
    void writeSettings(String kind, BackupManifest settings) {
        write(settingsFile(kind, settings.run()), settings);
    }

    Optional<BackupManifest> readSettings(String kind, int run) {
        return read(settingsFile(kind, run));
    }

    /// Returns the runs that have [FormerSettings] of one kind, in ascending order.
    List<Integer> settingsRuns(String kind) {
        var pattern = Pattern.compile(kind + "-(\\d{1,9})\\.manifest");
        try {
            return storage.list(kind + "-").stream()
                    .map(pattern::matcher)
                    .filter(Matcher::matches)
                    .map(name -> Integer.valueOf(name.group(1)))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw BackupException.cannotRead(root(), e);
        }
    }

    void deleteSettings(String kind, int run) {
        var file = settingsFile(kind, run);
        try {
            storage.delete(file);
        } catch (IOException e) {
            throw BackupException.cannotWrite(locationOf(file), e);
        }
    }

    private static String settingsFile(String kind, int run) {
        return kind + "-" + run + ".manifest";
    }

    /// Returns the path or URL of a segment file, for messages.
    String segmentPath(String file) {
        return locationOf(SEGMENTS + "/" + file);
    }

    /// Checks that a segment's file exists and is long enough, without reading it.
    void requirePresent(BackupSegment segment) {
        var file = segmentPath(segment.file());
        try {
            long sizeBytes =
                    storage.storedBytes(segment)
                            .orElseThrow(
                                    () -> BackupException.damaged(file, "the file is missing"));
            if (sizeBytes < segment.sizeBytes()) {
                throw BackupException.damaged(
                        file,
                        "the file is truncated to %d of %d bytes"
                                .formatted(sizeBytes, segment.sizeBytes()));
            }
        } catch (IOException e) {
            throw BackupException.cannotRead(file, e);
        }
    }

    /// Releases the lock.
    @Override
    public void close() {
        try {
            storage.close();
        } catch (IOException e) {
            throw BackupException.cannotWrite(root(), e);
        }
    }
}
