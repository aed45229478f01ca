// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.operations.diagnostics.status.core.DiskSharePolicy;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.DiskAdmission;
import dev.weir.log.disk.WritePriority;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Keeps one user's topics from filling a data directory's disk. When the disk is nearly full, an
/// append is rejected if the user that owns the topic already occupies more space than
/// [DiskSharePolicy] allows.
///
/// The free space is measured only periodically, and a fast producer could fill the disk between
/// two measurements. This class therefore uses an estimate: the last measured free space, minus the
/// amount by which the directory's files have grown since.
///
/// Thread-safe. It takes a lock only while the disk is nearly full.
final class DiskShareAdmission implements DiskAdmission {

    /// How far a follower may exceed its owner's share so that a transaction can end.
    private static final long COPY_MARGIN_BYTES = 8L << 20;

    /// @param grownBytes the growth of the files before the space was read
    private record Measurement(Directory disk, long grownBytes) {}

    private final Function<TopicIdPartition, Optional<String>> owners;
    private final Supplier<Map<String, Long>> holdings;
    private final LongSupplier grownBytes;

    private volatile Measurement measurement = new Measurement(new Directory("", 0, 0), 0);

    /// Null until it is first needed after a measurement.
    @GuardedBy("this")
    private @Nullable Map<String, Long> heldBytes;

    /// @param owners returns the owner of a log, or empty if no limit applies to it
    /// @param holdings returns the size of each owner's logs in the directory, in bytes
    /// @param grownBytes returns the total growth of the directory's files, without blocking
    DiskShareAdmission(
            Function<TopicIdPartition, Optional<String>> owners,
            Supplier<Map<String, Long>> holdings,
            LongSupplier grownBytes) {
        this.owners = owners;
        this.holdings = holdings;
        this.grownBytes = grownBytes;
    }

    /// Returns the growth of the files so far. Read it before each measurement.
    long grownBytes() {
        return grownBytes.getAsLong();
    }

    /// Replaces the estimate of the free space, unless the measurement has failed.
    synchronized void onMeasured(Directory disk, long grownBytesBefore) {
        if (disk.totalBytes() > 0) {
            measurement = new Measurement(disk, grownBytesBefore);
            heldBytes = null;
        }
    }

    @Override
    public boolean admitsAppend(TopicIdPartition log, long bytes, WritePriority priority) {
        var disk = estimate(priority == WritePriority.COPY ? COPY_MARGIN_BYTES : 0);
        return priority == WritePriority.MARKER
                || !DiskSharePolicy.isNearlyFull(disk)
                || owners.apply(log).map(owner -> charge(owner, bytes, disk)).orElse(true);
    }

    @Override
    public boolean isNearlyFull() {
        return DiskSharePolicy.isNearlyFull(estimate(0));
    }

    private synchronized boolean charge(String owner, long bytes, Directory disk) {
        if (DiskSharePolicy.isAboveShare(heldBytes().getOrDefault(owner, 0L), disk)) {
            return false;
        }
        heldBytes().merge(owner, bytes, Long::sum);
        return true;
    }

    /// Returns the owners whose next append would be rejected.
    synchronized List<String> rejectedOwners() {
        var disk = estimate(0);
        if (!DiskSharePolicy.isNearlyFull(disk)) {
            return List.of();
        }
        return heldBytes().entrySet().stream()
                .filter(held -> DiskSharePolicy.isAboveShare(held.getValue(), disk))
                .map(Map.Entry::getKey)
                .toList();
    }

    @GuardedBy("this")
    private Map<String, Long> heldBytes() {
        if (heldBytes == null) {
            heldBytes = new HashMap<>(holdings.get());
        }
        return heldBytes;
    }

    private Directory estimate(long marginBytes) {
        var last = measurement;
        long usedSinceBytes = Math.max(0, grownBytes() - last.grownBytes());
        var disk = last.disk();
        return new Directory(
                disk.path(), disk.totalBytes(), disk.freeBytes() - usedSinceBytes + marginBytes);
    }
}
