// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.produce;

import java.util.Arrays;

/// The 32-bit hashes of the keys of one batch, one for each offset. Immutable.
public final class KeyHashes {

    /// The hash of an offset that has no key. No key has this hash.
    public static final int NO_KEY = 0;

    private final int[] hashes;

    /// @param hashes in offset order; the array is not copied, and must not change
    public KeyHashes(int... hashes) {
        this.hashes = hashes;
    }

    /// Returns whether every record has a key.
    public boolean hasAllKeys() {
        return Arrays.stream(hashes).noneMatch(hash -> hash == NO_KEY);
    }

    /// Returns the number of hashes.
    public int count() {
        return hashes.length;
    }

    public int get(int index) {
        return hashes[index];
    }

    public int[] sorted() {
        var sorted = hashes.clone();
        Arrays.sort(sorted);
        return sorted;
    }
}
