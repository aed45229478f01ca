// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/// The directory tree of a [SimulatedDisk], including the changes that have not been made durable
/// by a directory sync.
///
/// Each change survives a crash atomically and independently of the others. An inode never has two
/// names: a later change that survives supersedes an earlier change of the same inode that did not.
final class SimulatedNamespace {

    final DirectoryInode root;

    private final List<Change> pending = new ArrayList<>();

    /// A name in a directory.
    record DirectoryEntry(DirectoryInode directory, String text) {}

    /// A creation (`from` is null), deletion (`to` is null) or rename.
    private static final class Change {
        final @Nullable DirectoryEntry from;
        final @Nullable DirectoryEntry to;
        final Inode node;
        boolean fromDurable;
        boolean toDurable;

        Change(@Nullable DirectoryEntry from, @Nullable DirectoryEntry to, Inode node) {
            this.from = from;
            this.to = to;
            this.node = node;
            this.fromDurable = from == null;
            this.toDurable = to == null;
        }
    }

    SimulatedNamespace() {
        this(new DirectoryInode());
    }

    private SimulatedNamespace(DirectoryInode root) {
        this.root = root;
    }

    void link(DirectoryEntry name, Inode node) {
        name.directory().entries.put(name.text(), node);
        pending.add(new Change(null, name, node));
    }

    void unlink(DirectoryEntry name) {
        var node = name.directory().entries.remove(name.text());
        if (node != null) {
            pending.add(new Change(name, null, node));
        }
    }

    void rename(DirectoryEntry from, DirectoryEntry to) {
        var node = from.directory().entries.remove(from.text());
        if (node != null) {
            to.directory().entries.put(to.text(), node);
            pending.add(new Change(from, to, node));
        }
    }

    /// Syncs `directory`. A change becomes durable once all directories that it affects have been
    /// synced.
    void sync(DirectoryInode directory) {
        var done = new ArrayList<Change>();
        for (var change : pending) {
            change.fromDurable |= change.from != null && change.from.directory() == directory;
            change.toDurable |= change.to != null && change.to.directory() == directory;
            if (change.fromDurable && change.toDurable) {
                apply(change.from, change.to, change.node);
                done.add(change);
            }
        }
        for (var change : done) {
            // Drop the change, and earlier changes of the same inode that still wait for another
            // directory.
            var upTo = pending.indexOf(change);
            for (var i = upTo; i >= 0; i--) {
                if (pending.get(i).node == change.node) {
                    pending.remove(i);
                }
            }
        }
    }

    /// Makes all directory changes and file contents durable.
    void syncAll() {
        for (var change : pending) {
            apply(change.from, change.to, change.node);
        }
        pending.clear();
        flushBelow(root);
    }

    private static void flushBelow(DirectoryInode directory) {
        for (var node : directory.entries.values()) {
            switch (node) {
                case FileInode file -> file.flush();
                case DirectoryInode child -> flushBelow(child);
            }
        }
    }

    private static void apply(
            @Nullable DirectoryEntry from, @Nullable DirectoryEntry to, Inode node) {
        if (from != null) {
            from.directory().durable.remove(from.text(), node);
        }
        if (to != null) {
            to.directory().durable.put(to.text(), node);
        }
    }

    /// Returns the tree and its files as they would be after a power loss.
    SimulatedNamespace crashed(CrashPolicy policy, SplittableRandom random) {
        var copy = new CrashCopier(policy, random);
        var newRoot = (DirectoryInode) copy.of(root);
        for (var change : pending) {
            if (random.nextDouble() < policy.entries()) {
                copy.apply(change);
            }
        }
        copy.directories.forEach(DirectoryInode::publish);
        return new SimulatedNamespace(newRoot);
    }

    /// Returns an independent copy of the tree, including unsynced changes.
    SimulatedNamespace copy() {
        var copies = new IdentityHashMap<Inode, Inode>();
        var copy = new SimulatedNamespace((DirectoryInode) copyOf(root, copies));
        for (var change : pending) {
            var same =
                    new Change(
                            copyOf(change.from, copies),
                            copyOf(change.to, copies),
                            copyOf(change.node, copies));
            same.fromDurable = change.fromDurable;
            same.toDurable = change.toDurable;
            copy.pending.add(same);
        }
        return copy;
    }

    private static Inode copyOf(Inode node, Map<Inode, Inode> copies) {
        var known = copies.get(node);
        if (known != null) {
            return known;
        }
        return switch (node) {
            case FileInode file -> {
                var copy = file.copy();
                copies.put(file, copy);
                yield copy;
            }
            case DirectoryInode directory -> {
                var copy = new DirectoryInode();
                copies.put(directory, copy);
                directory.entries.forEach((t, n) -> copy.entries.put(t, copyOf(n, copies)));
                directory.durable.forEach((t, n) -> copy.durable.put(t, copyOf(n, copies)));
                yield copy;
            }
        };
    }

    private static @Nullable DirectoryEntry copyOf(
            @Nullable DirectoryEntry name, Map<Inode, Inode> copies) {
        return name == null
                ? null
                : new DirectoryEntry(
                        (DirectoryInode) copyOf(name.directory(), copies), name.text());
    }

    /// Builds the tree after one crash by copying the durable state and applying the surviving
    /// changes.
    private static final class CrashCopier {

        final List<DirectoryInode> directories = new ArrayList<>();
        private final CrashPolicy policy;
        private final SplittableRandom random;
        private final Map<Inode, Inode> copies = new IdentityHashMap<>();
        private final Map<Inode, DirectoryEntry> names = new IdentityHashMap<>();

        CrashCopier(CrashPolicy policy, SplittableRandom random) {
            this.policy = policy;
            this.random = random;
        }

        Inode of(Inode node) {
            var known = copies.get(node);
            if (known != null) {
                return known;
            }
            return switch (node) {
                case FileInode file -> {
                    var copy = file.crashed(policy, random);
                    copies.put(file, copy);
                    yield copy;
                }
                case DirectoryInode directory -> {
                    var copy = new DirectoryInode();
                    copies.put(directory, copy);
                    directories.add(copy);
                    directory.durable.forEach(
                            (text, child) -> put(new DirectoryEntry(copy, text), of(child)));
                    yield copy;
                }
            };
        }

        void apply(Change change) {
            var node = of(change.node);
            var name = names.remove(node);
            if (name != null) {
                name.directory().durable.remove(name.text(), node);
            }
            if (change.to != null) {
                put(
                        new DirectoryEntry(
                                (DirectoryInode) of(change.to.directory()), change.to.text()),
                        node);
            }
        }

        private void put(DirectoryEntry name, Inode node) {
            var replaced = name.directory().durable.put(name.text(), node);
            if (replaced != null) {
                names.remove(replaced);
            }
            names.put(node, name);
        }
    }

    /// Returns the total size of all files in and below `directory`.
    static long bytesBelow(DirectoryInode directory) {
        var bytes = 0L;
        for (var node : directory.entries.values()) {
            bytes +=
                    switch (node) {
                        case FileInode file -> file.size();
                        case DirectoryInode child -> bytesBelow(child);
                    };
        }
        return bytes;
    }
}
