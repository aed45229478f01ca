// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import dev.weir.file.DurableFiles;
import dev.weir.file.PrivateDirectories;

import org.jspecify.annotations.Nullable;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/// Stores each object as a file that only its owner can read. Several processes may share the
/// directory.
///
/// A missing root directory can be a volume that is not mounted. Every request then fails, so that
/// no object counts as deleted and none is written to the wrong disk.
final class DirectoryObjectStore implements ObjectStore {

    private static final String TEMPORARY_PREFIX = ".incomplete-";

    /// The age from which a listing deletes a temporary file, because its writer has crashed.
    private static final Duration ABANDONED_AGE = Duration.ofHours(12);

    /// Limits the retries of a write whose directory a concurrent deletion removes.
    private static final int MAX_CREATE_ATTEMPTS = 100;

    private final Path root;

    DirectoryObjectStore(Path root) {
        this.root = root;
    }

    void createRoot() {
        var missing = new ArrayList<Path>();
        for (var path = root; path != null && !Files.isDirectory(path); path = path.getParent()) {
            missing.add(path);
        }
        try {
            for (var directory : missing.reversed()) {
                PrivateDirectories.create(directory);
                DurableFiles.syncParent(directory);
            }
        } catch (IOException e) {
            throw failure(StoreOperation.PUT, root, e);
        }
    }

    @Override
    public void put(String key, List<ByteBuffer> content) {
        write(key, content, true);
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) {
        return write(key, List.of(ByteBuffer.wrap(content)), false);
    }

    private boolean write(String key, List<ByteBuffer> content, boolean replaces) {
        var file = file(key);
        var temporary = file.resolveSibling(TEMPORARY_PREFIX + UUID.randomUUID());
        try {
            try {
                try (var channel = create(temporary)) {
                    new BufferStream(content).transferTo(Channels.newOutputStream(channel));
                    channel.force(true);
                }
                if (replaces) {
                    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
                } else if (!linkIfAbsent(temporary, file)) {
                    return false;
                }
            } finally {
                Files.deleteIfExists(temporary);
            }
            // Another writer may have created a directory and not synced it yet.
            for (var path = file; !path.equals(root); path = parent(path)) {
                syncUnlessDeleted(parent(path));
            }
            return true;
        } catch (IOException e) {
            throw failure(StoreOperation.PUT, file, e);
        }
    }

    private FileChannel create(Path file) throws IOException {
        for (var attempt = 1; ; attempt++) {
            requireRoot(StoreOperation.PUT);
            try {
                PrivateDirectories.create(parent(file));
                return FileChannel.open(
                        file,
                        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                        PrivateDirectories.fileAttributes(file));
            } catch (NoSuchFileException | FileAlreadyExistsException e) {
                if (attempt == MAX_CREATE_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static boolean linkIfAbsent(Path temporary, Path file) throws IOException {
        try {
            Files.createLink(file, temporary);
            return true;
        } catch (FileAlreadyExistsException _) {
            return false;
        } catch (FileSystemException | UnsupportedOperationException _) {
            // Without hard links, an empty file reserves the name for a moment.
            try {
                Files.createFile(file);
            } catch (FileAlreadyExistsException _) {
                return false;
            }
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            return true;
        }
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        var file = file(key);
        try (var channel = FileChannel.open(file)) {
            var sizeBytes = channel.size();
            if (sizeBytes > maxBytes) {
                throw ObjectStoreException.WrongSize.longerThan(file.toString(), maxBytes);
            }
            var bytes = new byte[(int) sizeBytes];
            BufferStream.fill(Channels.newInputStream(channel), List.of(ByteBuffer.wrap(bytes)));
            return bytes;
        } catch (IOException e) {
            throw failure(StoreOperation.GET, file, e);
        }
    }

    @Override
    public void getRange(String key, long position, List<ByteBuffer> targets) {
        var file = file(key);
        try (var channel = FileChannel.open(file)) {
            BufferStream.fill(Channels.newInputStream(channel.position(position)), targets);
        } catch (EOFException _) {
            throw ObjectStoreException.WrongSize.shorterThan(
                    file.toString(), position + BufferStream.sizeBytes(targets));
        } catch (IOException e) {
            throw failure(StoreOperation.GET, file, e);
        }
    }

    /// The continuation token is the last listed key, without the prefix.
    @Override
    public ObjectListing list(String prefix, Optional<String> continuation) {
        var objects = new ArrayList<StoredObject>();
        collect(
                StoreKeys.checkPrefix(prefix),
                List.of(continuation.orElse("").split("/", -1)),
                objects);
        requireRoot(StoreOperation.LIST);
        return new ObjectListing(
                objects,
                objects.size() < MAX_LISTED_OBJECTS
                        ? Optional.empty()
                        : Optional.of(objects.getLast().key().substring(prefix.length())));
    }

    /// Adds the files that follow the path `after` in a depth-first walk by name.
    private void collect(String prefix, List<String> after, List<StoredObject> objects) {
        var first = after.isEmpty() ? "" : after.getFirst();
        for (var name : sortedNames(prefix, first)) {
            if (objects.size() == MAX_LISTED_OBJECTS) {
                return;
            }
            var key = prefix + name;
            var attributes = attributes(key);
            if (attributes == null) {
                continue;
            }
            var modifiedMs = attributes.lastModifiedTime().toMillis();
            if (attributes.isDirectory()) {
                collect(
                        key + "/",
                        name.equals(first) ? after.subList(1, after.size()) : List.of(),
                        objects);
            } else if (name.startsWith(TEMPORARY_PREFIX)) {
                deleteIfAbandoned(key, modifiedMs);
            } else if (!name.equals(first)) {
                objects.add(new StoredObject(key, attributes.size(), modifiedMs));
            }
        }
    }

    private void deleteIfAbandoned(String key, long modifiedMs) {
        if (System.currentTimeMillis() - modifiedMs > ABANDONED_AGE.toMillis()) {
            try {
                delete(key);
            } catch (ObjectStoreException _) {
                // A read-only directory must remain listable.
            }
        }
    }

    @Override
    public List<String> listDirectories(String prefix) {
        var directories = new ArrayList<String>();
        for (var name : sortedNames(StoreKeys.checkPrefix(prefix), "")) {
            var attributes = attributes(prefix + name);
            if (attributes != null && attributes.isDirectory()) {
                directories.add(name);
            }
        }
        return directories;
    }

    private List<String> sortedNames(String prefix, String first) {
        var directory = root.resolve(prefix);
        try (var files = Files.list(directory)) {
            // Only root can read the directory lost+found of a volume.
            return files.map(file -> file.getFileName().toString())
                    .filter(
                            name ->
                                    name.compareTo(first) >= 0
                                            && !name.equals("lost+found")
                                            && StoreKeys.isValid(name))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException | NotDirectoryException _) {
            requireRoot(StoreOperation.LIST);
            return List.of();
        } catch (IOException | UncheckedIOException e) {
            throw failure(StoreOperation.LIST, directory, e);
        }
    }

    /// Returns null if the file was deleted during the listing.
    private @Nullable BasicFileAttributes attributes(String key) {
        try {
            return Files.readAttributes(file(key), BasicFileAttributes.class);
        } catch (NoSuchFileException _) {
            return null;
        } catch (IOException e) {
            throw failure(StoreOperation.LIST, file(key), e);
        }
    }

    @Override
    public void delete(String key) {
        var file = file(key);
        try {
            Files.deleteIfExists(file);
            requireRoot(StoreOperation.DELETE);
            var directory = parent(file);
            while (!directory.equals(root) && deleteIfEmpty(directory)) {
                directory = parent(directory);
            }
            syncUnlessDeleted(directory);
        } catch (IOException e) {
            throw failure(StoreOperation.DELETE, file, e);
        }
    }

    private static boolean deleteIfEmpty(Path directory) {
        return Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)
                && directory.toFile().delete();
    }

    private void syncUnlessDeleted(Path directory) throws IOException {
        try {
            DurableFiles.syncDirectory(directory);
        } catch (NoSuchFileException e) {
            if (directory.equals(root)) {
                throw e;
            }
        }
    }

    private Path file(String key) {
        return root.resolve(StoreKeys.checkKey(key));
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.getParent());
    }

    private void requireRoot(StoreOperation operation) {
        if (!Files.isDirectory(root)) {
            throw new ObjectStoreException.Unavailable(
                    operation,
                    root.toString(),
                    "the directory does not exist or is not accessible. Check that its volume is"
                            + " mounted",
                    true);
        }
    }

    private ObjectStoreException failure(StoreOperation operation, Path path, Exception cause) {
        if (cause instanceof NoSuchFileException && operation == StoreOperation.GET) {
            requireRoot(operation);
            return new ObjectStoreException.NotFound(operation, path.toString());
        }
        return cause instanceof AccessDeniedException
                ? new ObjectStoreException.AccessDenied(
                        operation,
                        path.toString(),
                        "permission denied. Check the owner and mode of the directory")
                : new ObjectStoreException.Unavailable(
                        operation, path.toString(), cause.toString());
    }
}
