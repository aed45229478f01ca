// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// Injects silent disk corruption by flipping bits in committed, flushed batches. It targets sealed
/// and active segments on leaders and followers, but always leaves an intact replica.
///
/// In the seeds where it is enabled, nodes also scrub their logs, repair corruption and report
/// faulty replicas to the controller.
///
/// It uses an independent random stream, so other seeds are unaffected.
final class CorruptionInjector {

    /// Corruption is injected in at most two seeds in this many.
    private static final int ONE_IN_SEEDS = 8;

    private static final int MAX_FLIPS = 3;

    /// One flipped bit.
    ///
    /// @param before the original value of the byte
    private record Flip(SimNode node, Path file, int batchPosition, int position, byte before) {}

    private record BatchLocation(Path file, int position, int sizeBytes) {}

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SplittableRandom random;
    private final boolean isEnabled;
    private final List<Flip> flips = new ArrayList<>();

    CorruptionInjector(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.random = engine.independentRandom(7);
        // Reassignments delete many corrupt logs before they are read, so more seeds are needed.
        int share = simulation.plan().hasReassignments() ? 2 : 1;
        this.isEnabled = random.nextInt(ONE_IN_SEEDS) < share && simulation.plan().minInsync() > 1;
    }

    /// Returns whether corruption is injected in this seed.
    boolean isEnabled() {
        return isEnabled;
    }

    void start() {
        if (isEnabled) {
            engine.schedule(3_000 + random.nextInt(3_000), "corrupt", this::injectCorruption);
        }
    }

    private void injectCorruption() {
        if (!simulation.net().isFaulty()) {
            return;
        }
        engine.schedule(200 + random.nextInt(2_000), "corrupt", this::injectCorruption);
        var node = simulation.node(1 + random.nextInt(simulation.plan().nodes()));
        int partition = random.nextInt(simulation.plan().partitions());
        if (isCorrupt(node) || !simulation.checker().mayCorrupt(node, partition)) {
            return;
        }
        var locations = batchLocations(node, partition);
        if (locations.isEmpty()) {
            return;
        }
        var isActiveSegment = random.nextInt(2) == 0;
        if (isActiveSegment) {
            var last = locations.getLast().file();
            locations.removeIf(location -> !location.file().equals(last));
            // Log recovery is most likely to read the last batch.
            if (simulation.plan().hasReassignments() && random.nextBoolean()) {
                locations.subList(0, locations.size() - 1).clear();
            }
            simulation.counters().corruptedActiveSegments++;
        }
        for (int i = random.nextInt(MAX_FLIPS); i >= 0; i--) {
            flip(node, locations.get(random.nextInt(locations.size())));
        }
        if (random.nextInt(4) < (isActiveSegment ? 3 : 1)) {
            // Restart soon, so that log recovery is the first to find the corruption.
            engine.schedule(random.nextInt(200), "restart", () -> restart(node));
        }
    }

    private void restart(SimNode node) {
        if (simulation.net().isFaulty()) {
            node.crash();
            engine.schedule(random.nextInt(500), "start", node::start);
        }
    }

    private void flip(SimNode node, BatchLocation location) {
        int position = location.position() + random.nextInt(location.sizeBytes());
        var before = originalByteAt(node, location.file(), position);
        int bit = random.nextInt(Byte.SIZE);
        if (node.disk().corrupt(location.file(), position, 1 << bit)) {
            simulation.counters().flippedBits++;
            engine.trace(
                    "node %d: flipped bit %d of byte %d in %s (batch at %d, %d bytes)"
                            .formatted(
                                    node.id(),
                                    bit,
                                    position,
                                    SimNodeStorage.PATH.relativize(location.file()),
                                    location.position(),
                                    location.sizeBytes()));
            flips.add(new Flip(node, location.file(), location.position(), position, before));
        }
    }

    /// Returns the locations of the node's batches that other replicas also have.
    private List<BatchLocation> batchLocations(SimNode node, int partition) {
        var locations = new ArrayList<BatchLocation>();
        var disk = node.disk();
        var directory =
                SimNodeStorage.PATH.resolve(simulation.partition(partition).directoryName());
        if (!disk.isDirectory(directory)) {
            return locations;
        }
        long recoveryPoint =
                OffsetCheckpoint.recoveryPoints(disk, SimNodeStorage.PATH)
                        .read()
                        .orEmpty()
                        .getOrDefault(simulation.partition(partition), 0L);
        for (var path : disk.list(directory)) {
            if (SegmentFileNames.offsetIn(path.getFileName() + "", SegmentFileNames.LOG)
                    .isEmpty()) {
                continue;
            }
            var bytes = bytes(node, path);
            for (int at = 0;
                    BatchValidator.checkStored(bytes, at, bytes.limit() - at)
                            instanceof BatchValidationResult.Valid(RecordBatch batch);
                    at += batch.sizeBytes()) {
                // Batches above the recovery point were written too recently to decay.
                if (batch.nextOffset() <= recoveryPoint
                        && simulation.checker().isCommittedAndDurable(node, partition, batch)) {
                    locations.add(new BatchLocation(path, at, batch.sizeBytes()));
                }
            }
        }
        return locations;
    }

    private static ByteBuffer bytes(SimNode node, Path path) {
        try (DiskFile file = node.disk().open(path)) {
            var bytes = ByteBuffer.allocate(Math.toIntExact(file.sizeBytes()));
            file.read(0, bytes);
            return bytes.flip();
        }
    }

    /// Returns the value that the log wrote, even if a bit of this byte is already flipped.
    private byte originalByteAt(SimNode node, Path path, int position) {
        for (var flip : flips) {
            if (flip.node() == node
                    && flip.file().equals(path)
                    && flip.position() == position
                    && isStillCorrupt(flip)) {
                return flip.before();
            }
        }
        return byteAt(node, path, position);
    }

    private static byte byteAt(SimNode node, Path path, int position) {
        try (DiskFile file = node.disk().open(path)) {
            var one = ByteBuffer.allocate(1);
            file.read(position, one);
            return one.get(0);
        }
    }

    /// Returns whether a node's disk may still be corrupt. Repaired corruption can return when an
    /// older disk is restored.
    boolean isCorrupt(int nodeId) {
        return isCorrupt(simulation.node(nodeId));
    }

    private boolean isCorrupt(SimNode node) {
        for (var flip : flips) {
            if (flip.node() == node && isStillCorrupt(flip)) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether a batch on the node's disk still has more than one flipped bit.
    boolean hasBatchWithSeveralFlips(int nodeId) {
        var batches =
                flips.stream()
                        .filter(flip -> flip.node().id() == nodeId && isStillCorrupt(flip))
                        .map(flip -> Map.entry(flip.file(), flip.batchPosition()))
                        .toList();
        return Set.copyOf(batches).size() < batches.size();
    }

    /// Returns whether a failure names a batch that had more than one flipped bit. The producer
    /// state that a log has derived from it stays unverified after its repair.
    boolean hadSeveralFlips(int nodeId, LogException failure) {
        return failure instanceof LogException.CorruptLogException corruption
                && flips.stream()
                                .filter(flip -> flip.node().id() == nodeId)
                                .filter(flip -> flip.file().equals(corruption.path()))
                                .filter(flip -> flip.batchPosition() == corruption.position())
                                .count()
                        > 1;
    }

    /// Runs `action` with the node's flipped bits temporarily restored. The checker needs this to
    /// read newly appended records: corruption earlier in the active segment hides all later
    /// batches until it is repaired.
    ///
    /// @param action receives whether the disk is corrupt
    void runWithoutCorruption(int nodeId, Consumer<Boolean> action) {
        var reverts = new ArrayList<Runnable>();
        for (var flip : flips) {
            if (flip.node().id() == nodeId && isStillCorrupt(flip)) {
                int mask = byteAt(flip.node(), flip.file(), flip.position()) ^ flip.before();
                Runnable change =
                        () -> flip.node().disk().corruptCache(flip.file(), flip.position(), mask);
                change.run();
                reverts.addFirst(change);
            }
        }
        action.accept(!reverts.isEmpty());
        reverts.forEach(Runnable::run);
    }

    /// Returns the node's segment files that are still corrupt.
    List<Path> corruptFiles(SimNode node) {
        return flips.stream()
                .filter(flip -> flip.node() == node && isStillCorrupt(flip))
                .map(Flip::file)
                .distinct()
                .toList();
    }

    private static boolean isStillCorrupt(Flip flip) {
        var disk = flip.node().disk();
        if (!disk.exists(flip.file())) {
            return false;
        }
        try (DiskFile file = disk.open(flip.file())) {
            var one = ByteBuffer.allocate(1);
            return file.sizeBytes() > flip.position()
                    && file.read(flip.position(), one) == 1
                    && one.get(0) != flip.before();
        }
    }
}
