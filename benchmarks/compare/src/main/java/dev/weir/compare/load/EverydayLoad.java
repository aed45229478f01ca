// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import java.util.Locale;

/// The benchmark workloads that imitate ordinary applications. Records have random keys, clients
/// use their default settings, and consumer groups read the records as they are written.
public enum EverydayLoad {
    /// The keyed load at a rate that is meant to leave half of two cores idle with either system.
    LIGHT(100, 1, 50, 1_000, 1),
    FEW(6, 1, 2_000, 1_000, 1),
    KEYED(100, 1, 2_000, 1_000, 1),
    BUSY(100, 1, 10_000, 1_000, 1),
    SERVICES(48, 20, 1_000, 500, 1),
    WIDE(1_000, 1, 1_000, 500, 1),
    FANOUT(12, 1, 500, 1_000, 10),
    /// Every consumer commits synchronously after each poll.
    COMMITS(12, 1, 500, 500, 3),
    FLOOD(100, 1, EverydayLoad.UNLIMITED, 1_000, 1),
    /// The producer compresses with zstd.
    ZSTD(24, 1, EverydayLoad.UNLIMITED, 1_000, 1);

    /// The rate of a load that runs as fast as possible.
    static final int UNLIMITED = 0;

    private final int partitions;
    private final int producers;
    private final int recordsPerSecond;
    private final int recordBytes;
    private final int groups;

    EverydayLoad(int partitions, int producers, int recordsPerSecond, int recordBytes, int groups) {
        this.partitions = partitions;
        this.producers = producers;
        this.recordsPerSecond = recordsPerSecond;
        this.recordBytes = recordBytes;
        this.groups = groups;
    }

    public int partitions() {
        return partitions;
    }

    int producers() {
        return producers;
    }

    /// Returns the total rate of all producers, or [#UNLIMITED].
    int recordsPerSecond() {
        return recordsPerSecond;
    }

    /// Returns the size of each record's value.
    public int recordBytes() {
        return recordBytes;
    }

    int groups() {
        return groups;
    }

    String compression() {
        return this == ZSTD ? "zstd" : "none";
    }

    boolean commitsAfterEachPoll() {
        return this == COMMITS;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
