// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// File operations on directories that other processes may change at the same time.
final class Directories {

    private Directories() {}

    /// Returns the sorted entries that match `glob`, or none if the directory is unreadable.
    static List<Path> list(Path directory, String glob) {
        var found = new ArrayList<Path>();
        try (var entries = Files.newDirectoryStream(directory, glob)) {
            entries.forEach(found::add);
        } catch (IOException e) {
            return List.of();
        }
        found.sort(Comparator.naturalOrder());
        return found;
    }

    /// Deletes as much of a tree as possible, without following symbolic links.
    static void delete(Path path) {
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            list(path, "*").forEach(Directories::delete);
        }
        path.toFile().delete();
    }

    /// Returns whether `path` was last modified more than `age` ago, or is missing.
    static boolean isOlderThan(Path path, Duration age) {
        return path.toFile().lastModified() < System.currentTimeMillis() - age.toMillis();
    }
}
