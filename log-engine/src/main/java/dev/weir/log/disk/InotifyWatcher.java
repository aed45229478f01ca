// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/// Implements [Disk.Watcher] with the JDK's watch service, which uses inotify on Linux.
///
/// Linux limits the total number of watches of all processes of a user
/// (`fs.inotify.max_user_watches`), and many programs fail if they cannot get a watch. This process
/// therefore uses at most a quarter of that limit.
///
/// Not thread-safe.
final class InotifyWatcher implements Disk.Watcher {

    /// The file systems that only this host's kernel changes.
    private static final Set<String> LOCAL_TYPES =
            Set.of("btrfs", "ext2", "ext3", "ext4", "f2fs", "overlay", "tmpfs", "xfs", "zfs");

    private static final Path LIMIT_FILE = Path.of("/proc/sys/fs/inotify/max_user_watches");
    private static final int LIMIT_DIVISOR = 4;
    private static final AtomicInteger WATCHES_IN_PROCESS = new AtomicInteger();

    private final Path parent;
    private final WatchService service;
    private final long maxWatches;
    private final Map<Path, WatchKey> keys = new HashMap<>();

    private InotifyWatcher(Path parent, long maxWatches) throws IOException {
        this.parent = parent;
        this.maxWatches = maxWatches;
        this.service = parent.getFileSystem().newWatchService();
        try {
            // The watch of a subdirectory follows it when it is renamed, and reports nothing.
            parent.register(service, StandardWatchEventKinds.ENTRY_DELETE);
        } catch (IOException e) {
            service.close();
            throw e;
        }
    }

    static Optional<Disk.Watcher> open(Path directory) {
        try {
            long limit = Long.parseLong(Files.readAllLines(LIMIT_FILE).getFirst());
            return LOCAL_TYPES.contains(Files.getFileStore(directory).type())
                    ? Optional.of(new InotifyWatcher(directory, limit / LIMIT_DIVISOR))
                    : Optional.empty();
        } catch (IOException | RuntimeException _) {
            // The caller polls the files instead.
            return Optional.empty();
        }
    }

    @Override
    public boolean tryWatch(Path subdirectory) {
        unwatch(subdirectory);
        if (WATCHES_IN_PROCESS.get() >= maxWatches) {
            return false;
        }
        try {
            var key =
                    subdirectory.register(
                            service,
                            StandardWatchEventKinds.ENTRY_CREATE,
                            StandardWatchEventKinds.ENTRY_DELETE,
                            StandardWatchEventKinds.ENTRY_MODIFY);
            if (!key.watchable().equals(subdirectory)) {
                // It was renamed, and is still watched under its previous name.
                return false;
            }
            keys.put(subdirectory, key);
            WATCHES_IN_PROCESS.incrementAndGet();
            return true;
        } catch (IOException _) {
            // The caller polls the files instead.
            return false;
        }
    }

    @Override
    public void unwatch(Path subdirectory) {
        var key = keys.remove(subdirectory);
        if (key != null) {
            key.cancel();
            WATCHES_IN_PROCESS.decrementAndGet();
        }
    }

    @Override
    public List<Path> takeChanged() {
        var changed = new LinkedHashSet<Path>();
        WatchKey parentKey = null;
        for (var key = service.poll(); key != null; key = service.poll()) {
            if (key.watchable().equals(parent)) {
                parentKey = key;
            } else {
                changed.add((Path) key.watchable());
            }
        }
        if (parentKey != null) {
            for (var event : parentKey.pollEvents()) {
                // An event without a name means that events were dropped.
                changed.addAll(
                        event.context() instanceof Path name
                                ? Set.of(parent.resolve(name))
                                : keys.keySet());
            }
            parentKey.reset();
        }
        changed.retainAll(keys.keySet());
        changed.forEach(this::unwatch);
        return List.copyOf(changed);
    }

    @Override
    public void close() {
        WATCHES_IN_PROCESS.addAndGet(-keys.size());
        keys.clear();
        try {
            service.close();
        } catch (IOException _) {
            // The kernel releases the watches when the process exits.
        }
    }
}
