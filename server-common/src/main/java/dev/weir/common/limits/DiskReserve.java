// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

/// The space on a data disk that records cannot use.
public final class DiskReserve {

    /// The free space that record data must leave for the cluster metadata, without which no topic
    /// could be deleted to free space.
    public static final long METADATA_BYTES = 64L << 20;

    /// The free space at which a disk counts as full, because logs grow in steps of several MiB.
    public static final long UNUSABLE_BYTES = METADATA_BYTES + (8L << 20);

    private DiskReserve() {}
}
