// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.file.DurableFiles;
import dev.weir.file.PrivateDirectories;

import org.jspecify.annotations.Nullable;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/// Stores a backup in a directory, and holds a file lock on it while it is open. Segments are
/// extended in place.
final class FileBackupStorage implements BackupStorage {
    private static final Tuning TUNING = new Tuning(64 << 20, 64 << 20, Duration.ofMillis(250));
    private static final int READ_BUFFER_BYTES = 128 << 10;

    /// The entries that a directory may have before the first checkpoint is written.
    private static final Set<String> INITIAL_ENTRIES =
            Set.of(LOCK, CHECKPOINT + ".tmp", "lost+found");

    private final Path root;
    private final @Nullable FileChannel lock;

    private FileBackupStorage(Path root, @Nullable FileChannel lock) {
        this.root = root;
        this.lock = lock;
    }

    /// Opens a directory exclusively, and creates it if necessary.
    ///
    /// @throws BackupException if it is in use, or contains other files than a backup
    static FileBackupStorage openForWriting(Path root) {
        try {
            if (Files.notExists(root)) {
                PrivateDirectories.create(root);
                DurableFiles.syncParent(root);
            }
            requireBackupOrEmpty(root);
            return new FileBackupStorage(
                    root, lock(root, FileChannel.open(root.resolve(LOCK), CREATE, WRITE), false));
        } catch (IOException e) {
            throw BackupException.cannotWrite(root.toString(), e);
        }
    }

    /// Opens a directory for reading, which needs no write permission. Other readers are allowed.
    ///
    /// @throws BackupException if a backup is being written to it
    static FileBackupStorage openForReading(Path root) {
        var file = root.resolve(LOCK);
        try {
            return new FileBackupStorage(
                    root,
                    Files.exists(file) ? lock(root, FileChannel.open(file, READ), true) : null);
        } catch (IOException e) {
            throw BackupException.cannotRead(file.toString(), e);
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
                throw BackupException.notEmpty(root.toString(), names.getFirst());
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

    @Override
    public Tuning tuning() {
        return TUNING;
    }

    @Override
    public String location() {
        return root.toString();
    }

    @Override
    public Optional<byte[]> read(String name, int maxBytes) throws IOException {
        var file = root.resolve(name);
        if (!Files.isDirectory(root) || Files.notExists(file)) {
            return Optional.empty();
        }
        try (var in = Files.newInputStream(file)) {
            return Optional.of(in.readNBytes(maxBytes));
        }
    }

    @Override
    public void replace(String name, byte[] bytes) throws IOException {
        if (Files.exists(root.resolve(SEGMENTS))) {
            // The names of new segment files must be durable before anything refers to them.
            DurableFiles.syncDirectory(root.resolve(SEGMENTS));
            DurableFiles.syncDirectory(root);
        }
        DurableFiles.replace(root.resolve(name), bytes, PrivateDirectories.fileAttributes(root));
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        try (var files = Files.list(root)) {
            return files.map(each -> String.valueOf(each.getFileName()))
                    .filter(name -> name.startsWith(prefix))
                    .toList();
        }
    }

    @Override
    public void delete(String name) throws IOException {
        var _ = Files.deleteIfExists(root.resolve(name));
    }

    @Override
    public void retainSegments(List<BackupSegment> used) throws IOException {
        // The root may have been created by the operator, with wider permissions.
        PrivateDirectories.create(root.resolve(SEGMENTS));
        var names = used.stream().map(BackupSegment::file).collect(Collectors.toSet());
        try (var files = Files.newDirectoryStream(root.resolve(SEGMENTS))) {
            for (var file : files) {
                var name = String.valueOf(file.getFileName());
                if (!names.contains(name) && BackupSegment.FILE_NAME.matcher(name).matches()) {
                    Files.delete(file);
                }
            }
        }
    }

    @Override
    public OptionalLong storedBytes(BackupSegment segment) throws IOException {
        try {
            return OptionalLong.of(Files.size(segmentPath(segment.file())));
        } catch (NoSuchFileException _) {
            return OptionalLong.empty();
        }
    }

    @Override
    public InputStream readSegment(BackupSegment segment) throws IOException {
        return new BufferedInputStream(
                Files.newInputStream(segmentPath(segment.file())), READ_BUFFER_BYTES);
    }

    @Override
    public SegmentOutput createSegment(String file) throws IOException {
        return new FileOutput(FileChannel.open(segmentPath(file), CREATE_NEW, WRITE));
    }

    @Override
    public SegmentOutput resumeSegment(BackupSegment segment) throws IOException {
        var channel = FileChannel.open(segmentPath(segment.file()), WRITE);
        try {
            return new FileOutput(
                    channel.truncate(segment.sizeBytes()).position(segment.sizeBytes()));
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    private Path segmentPath(String file) {
        return root.resolve(SEGMENTS).resolve(file);
    }

    @Override
    public void close() throws IOException {
        if (lock != null) {
            lock.close();
        }
    }

    private record FileOutput(FileChannel channel) implements SegmentOutput {
        @Override
        public void write(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        }

        @Override
        public void flush(BackupSegment segment) throws IOException {
            channel.force(false);
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
