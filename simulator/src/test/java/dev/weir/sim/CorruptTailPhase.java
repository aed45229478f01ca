// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/// A final phase of [ClusterSimulation] that checks that no committed record is lost when the last
/// batch of a log is corrupt (ADR 0046). The risk is that a restarting node cannot tell such a
/// batch from a write that the crash interrupted.
///
/// All nodes crash. One node restarts first, with a bit flipped in the last committed batch of its
/// logs. The other nodes restart later, and their logs may end in a partial write.
///
/// The phase also deletes the checkpoints of the high watermarks and recovery points. Recovery must
/// not depend on them, because a real crash can happen before they include the corrupt batch.
final class CorruptTailPhase {

    private static final int ONE_IN_SEEDS = 6;
    private static final long RECOVERY_MS = 20_000;

    /// The end of the valid batches in an active segment.
    private record Tail(Path file, int endPosition) {}

    private final ClusterSimulation simulation;
    private final SplittableRandom random;

    private CorruptTailPhase(ClusterSimulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
    }

    /// Runs the phase if the seed has it, all nodes are running, and no other corruption is
    /// injected.
    static void run(ClusterSimulation simulation) {
        var random = simulation.engine().independentRandom(26);
        if (random.nextInt(ONE_IN_SEEDS) == 0
                && !simulation.corruptionInjector().isEnabled()
                && simulation.nodes().stream().allMatch(node -> node.isUp() && !node.isPaused())) {
            new CorruptTailPhase(simulation, random).run();
        }
    }

    private void run() {
        var engine = simulation.engine();
        var checker = simulation.checker();
        var first = simulation.node(1 + random.nextInt(simulation.plan().nodes()));
        simulation.nodes().forEach(SimNode::crash);
        checker.onDiskRestored(first, false);
        for (var node : simulation.nodes()) {
            deleteOffsetCheckpoints(node);
            for (int partition = 0; partition < simulation.plan().partitions(); partition++) {
                damageTail(node, partition, node == first);
            }
            engine.schedule(node == first ? 0 : random.nextInt(3_000), "start", node::start);
        }
        long endMs = engine.nowMs() + RECOVERY_MS;
        while (checker.violation() == null && engine.step(endMs)) {
            checker.afterEachEvent();
        }
        if (checker.violation() == null) {
            checker.checkFinalState();
        }
    }

    private static void deleteOffsetCheckpoints(SimNode node) {
        List.of(OffsetCheckpoint.HIGH_WATERMARK_FILE, OffsetCheckpoint.RECOVERY_POINT_FILE).stream()
                .map(SimNodeStorage.PATH::resolve)
                .filter(node.disk()::exists)
                .forEach(node.disk()::delete);
    }

    private void damageTail(SimNode node, int partition, boolean isCorrupt) {
        var state =
                simulation
                        .quorum()
                        .reference()
                        .topics()
                        .partition(simulation.partition(partition))
                        .orElseThrow();
        var tail = activeTail(node, partition).filter(_ -> state.isr().size() > 1).orElse(null);
        if (tail == null) {
            return;
        }
        if (isCorrupt) {
            simulation.engine().trace("node " + node.id() + " corrupts the end of " + tail.file());
            var _ = node.disk().corrupt(tail.file(), tail.endPosition() - 1, 1);
        } else if (random.nextBoolean()) {
            try (var file = node.disk().open(tail.file())) {
                file.write(
                        tail.endPosition(),
                        ByteBuffer.wrap(new byte[] {1, 2, 3, 4, 5, 6, 7, 8, 9}));
            }
        }
    }

    /// Returns empty if the log's last segment is sealed or has no batch.
    private Optional<Tail> activeTail(SimNode node, int partition) {
        var disk = node.disk();
        var directory =
                SimNodeStorage.PATH.resolve(simulation.partition(partition).directoryName());
        if (!disk.isDirectory(directory)) {
            return Optional.empty();
        }
        long baseOffset =
                disk.list(directory).stream()
                        .flatMapToLong(
                                path ->
                                        SegmentFileNames.offsetIn(
                                                path.getFileName().toString(), SegmentFileNames.LOG)
                                                .stream())
                        .max()
                        .orElse(0);
        var sidecar = directory.resolve(SegmentFileNames.of(baseOffset, SegmentFileNames.SIDECAR));
        if (!disk.exists(sidecar)
                || SegmentSidecar.read(disk, sidecar)
                        .filter(content -> content.end() == null)
                        .isEmpty()) {
            return Optional.empty();
        }
        var path = directory.resolve(SegmentFileNames.of(baseOffset, SegmentFileNames.LOG));
        try (var file = disk.open(path)) {
            var bytes = ByteBuffer.allocate(Math.toIntExact(file.sizeBytes()));
            file.read(0, bytes);
            bytes.flip();
            int end = 0;
            while (BatchValidator.checkStored(bytes, end, bytes.limit() - end)
                    instanceof BatchValidationResult.Valid(RecordBatch batch)) {
                end += batch.sizeBytes();
            }
            return end == 0 ? Optional.empty() : Optional.of(new Tail(path, end));
        }
    }
}
