// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import dev.weir.log.error.LogException;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Implements [Disk] with `java.nio`. On a file system that is not POSIX, as on Windows,
/// directories inherit their permissions and cannot be flushed.
///
/// Stateless; one instance can serve any number of directories. It does not remember errors; wrap
/// it in a [FailStopDisk] for that.
public final class RealDisk implements Disk {

    /// The name of the file that [#lock] locks.
    public static final String LOCK_FILE = ".lock";

    /// The mode of new directories, which keeps other users of the host from reading records.
    private static final FileAttribute<?> OWNER_ONLY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    @Override
    public DiskFile create(Path file) {
        try {
            return new RealDiskFile(
                    file,
                    FileChannel.open(
                            file,
                            StandardOpenOption.CREATE_NEW,
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE));
        } catch (IOException e) {
            throw IoExceptionMapper.of(file, "create", e);
        }
    }

    @Override
    public DiskFile open(Path file) {
        try {
            return new RealDiskFile(
                    file,
                    FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE));
        } catch (IOException e) {
            throw IoExceptionMapper.of(file, "open", e);
        }
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return Files.isDirectory(path);
    }

    @Override
    public Optional<FileStatus> status(Path file) {
        try {
            return Optional.of(FileStatusReader.read(file));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        } catch (IOException e) {
            throw IoExceptionMapper.of(file, "status", e);
        }
    }

    @Override
    public List<Path> list(Path directory) {
        var entries = new ArrayList<Path>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            for (var entry : stream) {
                if (entries.size() == MAX_LIST_ENTRIES) {
                    throw new IOException(
                            "the directory has more than " + MAX_LIST_ENTRIES + " entries");
                }
                entries.add(entry);
            }
        } catch (DirectoryIteratorException e) {
            throw IoExceptionMapper.of(directory, "list", new IOException(e));
        } catch (IOException e) {
            throw IoExceptionMapper.of(directory, "list", e);
        }
        // The entries differ only in their last name, and a path caches its string.
        entries.sort(Comparator.comparing(Path::toString));
        return List.copyOf(entries);
    }

    @Override
    public void createDirectories(Path directory) {
        try {
            if (isPosix(directory)) {
                Files.createDirectories(directory, OWNER_ONLY);
            } else {
                Files.createDirectories(directory);
            }
        } catch (IOException e) {
            throw IoExceptionMapper.of(directory, "createDirectories", e);
        }
    }

    @Override
    public void rename(Path from, Path to) {
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw IoExceptionMapper.of(from, "rename", e);
        }
    }

    @Override
    public boolean tryLink(Path file, Path link) {
        try {
            Files.createLink(link, file);
            return true;
        } catch (IOException | UnsupportedOperationException _) {
            return false;
        }
    }

    @Override
    public void delete(Path path) {
        try {
            Files.delete(path);
        } catch (IOException e) {
            throw IoExceptionMapper.of(path, "delete", e);
        }
    }

    @Override
    public void syncDirectory(Path directory) {
        if (!isPosix(directory)) {
            return;
        }
        try (var channel = openDirectory(directory)) {
            channel.force(true);
        } catch (IOException e) {
            throw IoExceptionMapper.ofFlush(directory, "syncDirectory", e);
        }
    }

    private static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    private static FileChannel openDirectory(Path directory) {
        try {
            return FileChannel.open(directory, StandardOpenOption.READ);
        } catch (IOException e) {
            // The flush has not begun, so no data can have been lost.
            throw IoExceptionMapper.of(directory, "syncDirectory", e);
        }
    }

    @Override
    public long usableBytes(Path directory) {
        // This takes one system call, whereas a FileStore first reads the mount table. It also
        // returns 0 on an error, so the FileStore is used to tell that case from a full disk.
        var usableBytes = directory.toFile().getUsableSpace();
        if (usableBytes > 0) {
            return usableBytes;
        }
        try {
            return Files.getFileStore(directory).getUsableSpace();
        } catch (IOException e) {
            throw IoExceptionMapper.of(directory, "usableBytes", e);
        }
    }

    @Override
    public Optional<Volume> volume(Path directory) {
        return SyncfsVolume.open(directory);
    }

    @Override
    public Optional<Watcher> watcher(Path directory) {
        return InotifyWatcher.open(directory);
    }

    @Override
    public Lock lock(Path directory) {
        var file = directory.resolve(LOCK_FILE);
        try {
            return tryLock(directory, file);
        } catch (IOException e) {
            throw IoExceptionMapper.of(file, "lock", e);
        }
    }

    private static Lock tryLock(Path directory, Path file) throws IOException {
        var channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        var locked = false;
        try {
            locked = channel.tryLock() != null;
        } catch (OverlappingFileLockException _) {
            // This process already holds the lock through another channel. Treat that like a lock
            // of another process.
            locked = false;
        } finally {
            if (!locked) {
                channel.close();
            }
        }
        if (!locked) {
            throw new LogException.DirectoryLockedException(directory);
        }
        return () -> {
            try {
                channel.close();
            } catch (IOException e) {
                throw IoExceptionMapper.of(file, "unlock", e);
            }
        };
    }
}
