// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.remote.format.ObjectName;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.LongStream;

/// Decides which objects of a partition are garbage in one committed version. [GracePeriod] decides
/// when they are deleted.
///
/// An object is garbage if it was written for that version or an earlier one, and the version does
/// not refer to it. Later manifests refer only to objects of this version's manifest and to objects
/// of higher versions, so the rule also holds on a deposed leader.
///
/// References are kept as 64-bit hashes. A collision can only keep garbage. Not thread-safe.
public final class GarbageRule {

    private final long tombstoneVersion;
    private final long committedVersion;
    private final long[] referenced;
    private final BitSet listed = new BitSet();

    /// @param references the [#hash] of the version's manifest, and of all its pages and data
    ///   objects
    public GarbageRule(RemoteLogFacts facts, long committedVersion, LongStream references) {
        tombstoneVersion = facts.settings().tombstoneVersion();
        this.committedVersion = committedVersion;
        referenced = references.toArray();
        Arrays.sort(referenced);
    }

    public static long hash(ObjectName name) {
        long hash = name.kind().name().hashCode();
        for (long part :
                new long[] {name.id().version(), name.id().leaderEpoch(), name.id().random()}) {
            hash = Long.rotateLeft(hash * 0x9E3779B97F4A7C15L, 31) + part;
        }
        return hash;
    }

    /// Records that an object exists, and returns whether it is garbage.
    public boolean onListed(ObjectName name) {
        int index = Arrays.binarySearch(referenced, hash(name));
        if (index >= 0) {
            listed.set(index);
            return false;
        }
        return name.id().version() <= committedVersion && name.id().version() > tombstoneVersion;
    }

    public int referenceCount() {
        return referenced.length;
    }

    public boolean areAllListed() {
        return listed.cardinality() == referenced.length;
    }

    /// Returns whether [#onListed] has received a referenced object. Any other object counts as
    /// listed.
    public boolean isListed(ObjectName name) {
        int index = Arrays.binarySearch(referenced, hash(name));
        return index < 0 || listed.get(index);
    }
}
