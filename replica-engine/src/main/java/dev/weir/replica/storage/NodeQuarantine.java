// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.log.quarantine.QuarantineEntry;
import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.replica.quarantine.RecordDisposer;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/// Lists, reads and deletes the quarantined records in all open data directories of a node.
/// *Quarantined* records are no longer served to clients, but stay on disk because no other copy
/// may exist.
///
/// The quarantine includes *orphaned* partitions, which exist on disk but not in the cluster
/// metadata. Their directories are not renamed, so the partitions can be used again if metadata
/// that contains them is restored.
///
/// Thread-safe. Reading and deleting perform blocking I/O, and throw [LogException] if the disk
/// fails.
public final class NodeQuarantine {

    private static final int KEY_DIGITS = 12;

    private final List<DataDirectory> directories;

    /// An entry and the data directory that holds it.
    public static final class Item {
        private final DataDirectory directory;
        private final QuarantineEntry entry;

        private Item(DataDirectory directory, QuarantineEntry entry) {
            this.directory = directory;
            this.entry = entry;
        }

        /// Returns 12 hexadecimal digits that identify the entry on this node, across restarts.
        public String key() {
            var name =
                    directory.startupState().directoryId()
                            + "/"
                            + directory.path().relativize(entry.directory());
            var hash = UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString();
            return hash.substring(hash.length() - KEY_DIGITS);
        }

        public QuarantineEntry entry() {
            return entry;
        }

        public QuarantineReader reader() {
            return directory.logs().reader(entry);
        }

        /// Deletes the entry at an operator's request. Durable on return.
        public void discard() {
            if (entry.reason() == QuarantineEntry.Reason.ORPHANED && entry.timeMs().isEmpty()) {
                directory.strays().deleteOrphan(entry.partition());
            } else {
                RecordDisposer.discard(directory.logs(), entry);
            }
        }
    }

    /// @param bytes the size of the entries' segment files
    public record Usage(int entries, long bytes) {}

    NodeQuarantine(List<DataDirectory> directories) {
        this.directories = directories;
    }

    /// Lists all entries, including the orphaned partitions.
    public List<Item> list() {
        var items = new ArrayList<Item>();
        for (var directory : directories) {
            directory.logs().quarantine().list().forEach(it -> items.add(new Item(directory, it)));
            for (var orphan : directory.strays().orphans()) {
                var entry =
                        new QuarantineEntry(
                                orphan.id(),
                                QuarantineEntry.Reason.ORPHANED,
                                orphan.path(),
                                OptionalLong.empty());
                items.add(new Item(directory, entry));
            }
        }
        return items;
    }

    /// Measures the entries that need an operator's attention, except for [DataDirectories#orphans]
    /// and those in failed directories.
    public Usage usage() {
        int entries = 0;
        long bytes = 0;
        for (var directory : directories) {
            if (directory.hasFailed()) {
                continue;
            }
            for (var entry : directory.logs().quarantine().list()) {
                try {
                    if (directory.logs().quarantine().needsAttention(entry)) {
                        bytes += directory.logs().reader(entry).sizeBytes();
                        entries++;
                    }
                } catch (LogException.MissingFileException _) {
                    // The entry was deleted after the listing.
                }
            }
        }
        return new Usage(entries, bytes);
    }

    /// Sets the action that runs after entries were added, changed or deleted, on a background
    /// thread that may block. Several changes may share one run.
    public void setListener(Runnable listener) {
        for (var directory : directories) {
            var isQueued = new AtomicBoolean();
            Runnable task =
                    () -> {
                        isQueued.set(false);
                        listener.run();
                    };
            directory
                    .logs()
                    .quarantine()
                    .setListener(
                            () -> {
                                if (isQueued.compareAndSet(false, true)) {
                                    directory.runInBackground(task);
                                }
                            });
        }
    }

    /// Supplies the metadata from which the fate of stray partitions is decided. Call it before
    /// [DataDirectories#onImageApplied].
    ///
    /// @param uncleanEpochs returns a partition's last unclean leader epoch in the applied image,
    ///   or empty if the image lacks the partition; called on background threads
    public void setUncleanEpochs(Function<TopicIdPartition, OptionalInt> uncleanEpochs) {
        directories.forEach(directory -> directory.strays().setUncleanEpochs(uncleanEpochs));
    }
}
