// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The immutable configuration of a [Reader]. Start from [#DEFAULT] and change values with the
/// `with...` methods.
///
/// @param creditBytes the flow-control window per node: the maximum number of bytes in flight or
///   waiting to be polled
/// @param maxPushBytes the maximum number of bytes that a node sends for one partition in one
///   response; from 1 to `creditBytes`, inclusive
/// @param rack the reader's rack, matched against `broker.rack` (like Kafka's `client.rack`), or
///   empty to always read from leaders. If the rack has an in-sync replica, the reader uses it and
///   receives records slightly later than from the leader.
/// @param skipCorrupt whether corrupt batches are skipped and counted; otherwise polling fails at a
///   corrupt batch
/// @param isolationLevel whether the records of open and aborted transactions are read
public record ReaderConfig(
        long creditBytes,
        int maxPushBytes,
        String rack,
        boolean skipCorrupt,
        IsolationLevel isolationLevel) {

    /// The defaults: 2 MiB of credit, 1 MiB per response, no rack, no skipping of corrupt batches,
    /// and `READ_COMMITTED`.
    ///
    /// More credit helps on high-latency links, because a node sends at most `creditBytes` per
    /// round trip. On low-latency links it reduces throughput, because data that is buffered for
    /// longer is evicted from the CPU caches.
    public static final ReaderConfig DEFAULT = new ReaderConfig(2L * 1024 * 1024, 1024 * 1024);

    /// Validates the configuration.
    ///
    /// @throws IllegalArgumentException if `maxPushBytes` is less than 1 or greater than
    ///   `creditBytes`
    public ReaderConfig {
        if (maxPushBytes < 1 || creditBytes < maxPushBytes) {
            throw new IllegalArgumentException(
                    "maxPushBytes must be between 1 and creditBytes ("
                            + creditBytes
                            + "), but is "
                            + maxPushBytes);
        }
    }

    /// Creates a configuration with `READ_COMMITTED`.
    public ReaderConfig(long creditBytes, int maxPushBytes, String rack, boolean skipCorrupt) {
        this(creditBytes, maxPushBytes, rack, skipCorrupt, IsolationLevel.READ_COMMITTED);
    }

    /// Creates a configuration that reads from leaders and does not skip corrupt batches.
    public ReaderConfig(long creditBytes, int maxPushBytes) {
        this(creditBytes, maxPushBytes, "", false);
    }

    /// Returns a copy with the given flow-control window, which must be at least `maxPushBytes`.
    public ReaderConfig withCreditBytes(long newCreditBytes) {
        return new ReaderConfig(newCreditBytes, maxPushBytes, rack, skipCorrupt, isolationLevel);
    }

    /// Returns a copy with the given response size limit, which must be at most `creditBytes`.
    public ReaderConfig withMaxPushBytes(int newMaxPushBytes) {
        return new ReaderConfig(creditBytes, newMaxPushBytes, rack, skipCorrupt, isolationLevel);
    }

    /// Returns a copy with the given rack.
    public ReaderConfig withRack(String newRack) {
        return new ReaderConfig(creditBytes, maxPushBytes, newRack, skipCorrupt, isolationLevel);
    }

    /// Returns a copy that skips corrupt batches, or fails at them. The records of a skipped batch
    /// are not delivered.
    public ReaderConfig withSkipCorrupt(boolean newSkipCorrupt) {
        return new ReaderConfig(creditBytes, maxPushBytes, rack, newSkipCorrupt, isolationLevel);
    }

    /// Returns a copy with the given isolation level.
    public ReaderConfig withIsolationLevel(IsolationLevel newIsolationLevel) {
        return new ReaderConfig(creditBytes, maxPushBytes, rack, skipCorrupt, newIsolationLevel);
    }
}
