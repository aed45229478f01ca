// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Lists, copies and deletes directory trees, which a running node may change meanwhile.
public final class FileTrees {
    private static final int MAX_COPY_ATTEMPTS = 100;

    private FileTrees() {}

    /// An action that does I/O.
    public interface FileAction {
        void run() throws IOException;
    }

    public static void unchecked(FileAction action) {
        try {
            action.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns `root`, which need not exist, and all files and directories below it, sorted by
    /// path. Unlike [Files#walk], this does not fail if a file disappears meanwhile.
    public static List<Path> paths(Path root) {
        return List.copyOf(versions(root).keySet());
    }

    /// Like [#paths(Path)], but at most `maxDepth` levels below `root`.
    public static List<Path> paths(Path root, int maxDepth) {
        return paths(root).stream()
                .filter(path -> path.getNameCount() - root.getNameCount() <= maxDepth)
                .toList();
    }

    /// Returns the regular files below `root`, which need not exist, sorted by path.
    public static List<Path> files(Path root) {
        return paths(root).stream().filter(Files::isRegularFile).toList();
    }

    /// Returns the size and the modification time of every file and directory.
    private static SortedMap<Path, String> versions(Path root) {
        var versions = new TreeMap<Path, String>();
        var visitor =
                new SimpleFileVisitor<Path>() {
                    @Override
                    public FileVisitResult preVisitDirectory(
                            Path path, BasicFileAttributes attributes) {
                        return visitFile(path, attributes);
                    }

                    @Override
                    public FileVisitResult visitFile(Path path, BasicFileAttributes attributes) {
                        versions.put(path, attributes.size() + " " + attributes.lastModifiedTime());
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path path, IOException e)
                            throws IOException {
                        return e instanceof NoSuchFileException
                                ? FileVisitResult.CONTINUE
                                : super.visitFileFailed(path, e);
                    }
                };
        unchecked(() -> Files.walkFileTree(root, visitor));
        return versions;
    }

    /// Replaces `target` with a copy of `source` at one instant. The copy is repeated until no file
    /// has changed meanwhile.
    public static void copy(Path source, Path target) {
        copy(source, target, _ -> true);
    }

    /// Like [#copy(Path, Path)], for the files and directories that `isIncluded` accepts.
    public static void copy(Path source, Path target, Predicate<Path> isIncluded) {
        for (int attempt = 0; attempt < MAX_COPY_ATTEMPTS; attempt++) {
            delete(target);
            var before = versions(source);
            before.keySet().removeIf(isIncluded.negate());
            try {
                Files.createDirectories(target.getParent());
                for (var path : before.keySet()) {
                    Files.copy(path, target.resolve(source.relativize(path)));
                }
            } catch (NoSuchFileException _) {
                continue;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            var after = versions(source);
            after.keySet().removeIf(isIncluded.negate());
            if (after.equals(before)) {
                return;
            }
        }
        throw new IllegalStateException("cannot copy " + source + ", because it keeps changing");
    }

    /// Deletes a file or a directory tree, if it exists.
    public static void delete(Path root) {
        versions(root)
                .reversed()
                .keySet()
                .forEach(path -> unchecked(() -> Files.deleteIfExists(path)));
    }

    /// Renames a file or a directory, if it exists.
    public static void move(Path source, Path target) {
        if (Files.exists(source)) {
            unchecked(() -> Files.move(source, target));
        }
    }
}
