// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

/// A place in a cluster file.
///
/// @param line counted from 1, or 0 for the whole file
/// @param key the path of keys, such as `topics.orders.partitions`; empty for the whole document
public record Location(String file, int line, String key) {

    /// Returns the location of a key in the mapping that is at this location.
    public Location child(int childLine, String name) {
        return new Location(file, childLine, key.isEmpty() ? name : key + "." + name);
    }

    /// Returns `FILE:LINE`, which editors and CI systems turn into a link.
    public String position() {
        return line == 0 ? file : file + ":" + line;
    }

    @Override
    public String toString() {
        return key.isEmpty() ? position() : position() + ": " + key;
    }
}
