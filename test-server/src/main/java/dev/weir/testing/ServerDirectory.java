// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Properties;

/// Creates the temporary directory for a test server. It also deletes the abandoned directories of
/// earlier servers. A directory is left behind when both the server and the test JVM that started
/// it are killed.
final class ServerDirectory {

    private static final String PREFIX = "weir-test-server-";

    /// A running node locks this file. Unlike a process id, a lock is valid across containers.
    private static final String REQUEST = "request.properties";

    /// The time that a new node has to take its lock.
    private static final Duration MIN_AGE = Duration.ofMinutes(10);

    private ServerDirectory() {}

    /// Creates a directory in `parent` that contains `request`. Synchronized, because the file
    /// locks of one JVM must not overlap.
    static synchronized Path create(Path parent, Properties request) throws IOException {
        var directory = Files.createTempDirectory(parent, PREFIX).toAbsolutePath();
        try (var out = Files.newOutputStream(directory.resolve(REQUEST))) {
            request.store(out, null);
        } catch (IOException e) {
            Directories.delete(directory);
            throw e;
        }
        Directories.list(parent, PREFIX + "*").stream()
                .filter(other -> other.getFileName().toString().matches(PREFIX + "\\d{10,}"))
                .filter(other -> isAbandoned(other, directory))
                .forEach(Directories::delete);
        return directory;
    }

    private static boolean isAbandoned(Path other, Path own) {
        try {
            if (!Directories.isOlderThan(other, MIN_AGE)
                    || !Files.getOwner(other, LinkOption.NOFOLLOW_LINKS)
                            .equals(Files.getOwner(own))) {
                return false;
            }
            try (var channel = FileChannel.open(other.resolve(REQUEST), StandardOpenOption.WRITE)) {
                return channel.tryLock() != null;
            }
        } catch (NoSuchFileException e) {
            // Windows keeps a node from deleting the native libraries that it has loaded.
            return true;
        } catch (IOException | OverlappingFileLockException e) {
            return false;
        }
    }
}
