// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

import java.util.TreeMap;

/// A simulated directory, with its visible entries and the entries that are on stable storage.
final class DirectoryInode implements Inode {

    final TreeMap<String, Inode> entries = new TreeMap<>();
    final TreeMap<String, Inode> durable = new TreeMap<>();

    /// Replaces the visible entries with the durable ones.
    void publish() {
        entries.clear();
        entries.putAll(durable);
    }
}
