// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerStates;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.LongSupplier;

/// Provides the file operations for one partition's directory: creates and removes segment files,
/// and reads and writes the leader epoch history, the log start offset and producer snapshots. It
/// contains no policy.
///
/// Callers must serialize operations on the same file.
public final class PartitionFiles {

    private static final String EPOCHS = "leader-epochs";
    private static final String LOG_START = "log-start";
    private static final int MAX_PRODUCER_SNAPSHOT_BYTES = 64 << 20;

    private final SegmentContext context;
    private final Path directory;
    private final TopicIdPartition partition;
    private final UUID directoryId;
    private final LongSupplier nonces;

    /// @param directory the partition's directory
    /// @param directoryId the ID of the data directory
    /// @param nonces supplies random numbers that do not repeat
    public PartitionFiles(
            SegmentContext context,
            Path directory,
            TopicIdPartition partition,
            UUID directoryId,
            LongSupplier nonces) {
        this.context = context;
        this.directory = directory;
        this.partition = partition;
        this.directoryId = directoryId;
        this.nonces = nonces;
    }

    /// Returns the partition's directory, which may not exist.
    public Path directory() {
        return directory;
    }

    /// Returns the files of the same partition in another directory of this disk.
    public PartitionFiles withDirectory(Path otherDirectory) {
        return new PartitionFiles(context, otherDirectory, partition, directoryId, nonces);
    }

    /// Returns the resources shared by all segments of the data directory.
    public SegmentContext context() {
        return context;
    }

    public TopicIdPartition partition() {
        return partition;
    }

    private Disk disk() {
        return context.disk();
    }

    /// Returns whether the directory exists. It is created by the first append or reset.
    public boolean exists() {
        return disk().isDirectory(directory);
    }

    /// Creates the directory if it is missing. It is not durable until [#syncEntries].
    ///
    /// @return whether the directory was created
    public boolean create() {
        if (exists()) {
            return false;
        }
        disk().createDirectories(directory);
        return true;
    }

    /// Makes all entries of the directory durable.
    ///
    /// @param includeParent whether to sync the parent too, because the directory itself may be new
    public void syncEntries(boolean includeParent) {
        disk().syncDirectory(directory);
        if (includeParent) {
            disk().syncDirectory(Objects.requireNonNull(directory.getParent()));
        }
    }

    /// Returns a unique, unpredictable number for a file name or a secret.
    public long nonce() {
        return nonces.getAsLong();
    }

    /// Returns a new identity, with a new nonce, for a segment of this partition.
    public SegmentIdentity identity(long baseOffset) {
        return new SegmentIdentity(
                partition.topicId(),
                partition.partition(),
                directoryId,
                nonces.getAsLong(),
                baseOffset);
    }

    /// Returns the path of a segment's `.log` file.
    public Path log(long baseOffset) {
        return directory.resolve(SegmentFileNames.of(baseOffset, SegmentFileNames.LOG));
    }

    /// Returns the path of a segment's sidecar file.
    public Path sidecar(long baseOffset) {
        return directory.resolve(SegmentFileNames.of(baseOffset, SegmentFileNames.SIDECAR));
    }

    /// A preallocated file that can become the next segment.
    ///
    /// @param file the open file, which contains only zeros
    /// @param path its temporary path
    /// @param bytes its size, which is charged to the [PreallocationBudget]
    public record PreallocatedFile(DiskFile file, Path path, long bytes) {}

    /// Preallocates a file for the next segment. Blocks on disk I/O, so call it on a background
    /// thread.
    ///
    /// @param synced whether to flush the file before returning
    /// @return empty if the budget is exhausted or a disk operation fails
    public Optional<PreallocatedFile> preallocate(int bytes, boolean synced) {
        if (!context.preallocationBudget().tryReserve(bytes)) {
            return Optional.empty();
        }
        var path =
                directory.resolve(
                        "%016x%s".formatted(nonces.getAsLong(), SegmentFileNames.PREALLOCATED));
        DiskFile file = null;
        try {
            file = disk().create(path);
            file.allocate(0, bytes);
            if (synced) {
                file.flush();
            }
            return Optional.of(new PreallocatedFile(file, path, bytes));
        } catch (LogException e) {
            context.preallocationBudget().free(bytes);
            if (file != null) {
                file.close();
                deleteQuietly(path);
            }
            return Optional.empty();
        }
    }

    /// Deletes an unused preallocated file and returns its size to the budget.
    public void discard(PreallocatedFile preallocated) {
        context.preallocationBudget().free(preallocated.bytes());
        preallocated.file().close();
        deleteQuietly(preallocated.path());
    }

    private void deleteQuietly(Path path) {
        try {
            disk().delete(path);
        } catch (LogException _) {
            // Recovery deletes the leftover file.
        }
    }

    /// Creates the files of a new segment. They are not durable on return. If this throws, it
    /// leaves no file that would make a retry fail.
    public LogSegment.SegmentFiles createSegment(
            long baseOffset, Optional<PreallocatedFile> preallocated) {
        var sidecarPath = sidecar(baseOffset);
        var sidecar = SegmentSidecar.create(disk(), sidecarPath, identity(baseOffset));
        var path = log(baseOffset);
        try {
            if (preallocated.isPresent()) {
                disk().rename(preallocated.get().path(), path);
                return new LogSegment.SegmentFiles(path, preallocated.get().file(), sidecar);
            }
            return new LogSegment.SegmentFiles(path, disk().create(path), sidecar);
        } catch (LogException e) {
            sidecar.close();
            deleteQuietly(sidecarPath);
            throw e;
        }
    }

    /// Removes a segment: durably renames its `.log` file, and then its sidecar. A crash can
    /// therefore leave an orphaned sidecar, which is harmless, but never batches without the
    /// sidecar that records their truncation. After a full disk, a retry resumes where the failed
    /// call stopped. Both renames are durable on return.
    ///
    /// @return the new path of the `.log` file
    public Path renameForDeletion(long baseOffset) {
        var log = log(baseOffset);
        var deleted = findRenamed(log).orElseGet(() -> renameForDeletion(log));
        disk().syncDirectory(directory);
        var sidecar = sidecar(baseOffset);
        if (disk().exists(sidecar)) {
            deleteQuietly(renameForDeletion(sidecar));
        }
        // A sidecar that outlived the renamed file would look like the loss of its segment.
        syncEntries(false);
        return deleted;
    }

    /// Removes a segment that lies entirely below the checkpointed log start offset. This does not
    /// need to be durable, because recovery deletes such a segment if it reappears after a crash.
    ///
    /// @return the new path of the `.log` file
    public Path renameExpired(long baseOffset) {
        var deleted = renameForDeletion(log(baseOffset));
        var sidecar = sidecar(baseOffset);
        if (disk().exists(sidecar)) {
            deleteQuietly(renameForDeletion(sidecar));
        }
        return deleted;
    }

    /// Flushes the segment that contains `offset`, and all later ones, of a log that is not open.
    public void flushSegmentsFrom(long offset) {
        for (long baseOffset : segmentBaseOffsets().reversed()) {
            try (var file = disk().open(log(baseOffset))) {
                file.flush();
            }
            if (baseOffset <= offset) {
                return;
            }
        }
    }

    /// Returns whether a segment's `.log` file is missing because its removal has begun.
    public boolean isRenamedForDeletion(long baseOffset) {
        return findRenamed(log(baseOffset)).isPresent();
    }

    private Optional<Path> findRenamed(Path log) {
        if (disk().exists(log)) {
            return Optional.empty();
        }
        var prefix = log.getFileName() + ".";
        return disk().list(directory).stream()
                .filter(
                        path -> {
                            var name = path.getFileName().toString();
                            return name.startsWith(prefix)
                                    && name.endsWith(SegmentFileNames.DELETED);
                        })
                .findFirst();
    }

    private Path renameForDeletion(Path path) {
        var deleted =
                path.resolveSibling(
                        "%s.%016x%s"
                                .formatted(
                                        path.getFileName(),
                                        nonces.getAsLong(),
                                        SegmentFileNames.DELETED));
        disk().rename(path, deleted);
        return deleted;
    }

    /// Reads the leader epoch history.
    ///
    /// @return empty if the file is missing or corrupt, in which case recovery rebuilds it from the
    ///   batches
    public Optional<LeaderEpochHistory> readEpochs() {
        return read(epochsFile()).flatMap(PartitionFiles::decodeEpochs);
    }

    private static Optional<LeaderEpochHistory> decodeEpochs(ByteBuffer bytes) {
        try {
            return Optional.of(LeaderEpochHistory.decode(bytes));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /// Replaces the epoch history. Durable on return.
    public void writeEpochs(LeaderEpochHistory epochs) {
        epochsFile().write(epochs.encode());
    }

    /// Deletes a stored history that lacks the latest epoch of `current`. Recovery then rebuilds it
    /// from the batches, instead of changing their epochs to match it. Durable on return.
    public void deleteEpochsIfOlderThan(LeaderEpochHistory current) {
        if (!exists()) {
            return;
        }
        int latest = current.latestEpoch().orElse(-1);
        if (readEpochs().filter(stored -> stored.latestEpoch().orElse(-1) < latest).isPresent()) {
            disk().delete(epochsFile().path());
        }
        syncEntries(false);
    }

    /// Like [#writeEpochs], but durable only after [#syncEntries].
    public void writeEpochsUnsynced(LeaderEpochHistory epochs) {
        epochsFile().writeUnsynced(epochs.encode());
    }

    /// Writes the history of a new log without flushing it. If the file is lost, recovery rebuilds
    /// it from the batches.
    public void writeFirstEpochs(LeaderEpochHistory epochs) {
        epochsFile().writeUnflushed(epochs.encode());
    }

    /// Makes the content that [#writeFirstEpochs] wrote durable. Does nothing without the file.
    public void flushEpochs() {
        try (var file = disk().open(epochsFile().path())) {
            file.flush();
        } catch (LogException.MissingFileException _) {
            // The partition was deleted, or the history is rebuilt when its log is opened.
        }
    }

    /// Reads the checkpointed log start offset, and ignores any bytes that follow it. Returns empty
    /// if the file is missing or corrupt.
    public OptionalLong readLogStart() {
        return read(logStartFile())
                .map(bytes -> OptionalLong.of(bytes.getLong()))
                .orElse(OptionalLong.empty());
    }

    /// Returns the highest leader epoch whose leader is known to have had all records of this log:
    /// that of its last batch, or the recorded one. Missing or corrupt files count as epoch 0.
    public int readReconciledEpoch() {
        return Math.max(
                readEpochs().orElse(LeaderEpochHistory.empty()).latestEpoch().orElse(0),
                readCheckpointedEpoch());
    }

    /// Returns the value of [#writeReconciledEpoch], or 0 if its file is missing or corrupt.
    public int readCheckpointedEpoch() {
        return read(reconciledEpochFile()).map(bytes -> bytes.getInt()).orElse(0);
    }

    /// Records a value for [#readReconciledEpoch]. It is not flushed, because its loss only makes
    /// the node keep records that it could have deleted, or copy a compacted log again.
    public void writeReconciledEpoch(int epoch) {
        reconciledEpochFile()
                .writeUnflushed(ByteBuffer.allocate(Integer.BYTES).putInt(epoch).array());
    }

    /// Checkpoints the log start offset. Durable on return.
    public void writeLogStart(long offset) {
        logStartFile().write(ByteBuffer.allocate(Long.BYTES).putLong(offset).array());
    }

    /// Reads the producer snapshot at an offset. Returns empty if it is missing or corrupt.
    public Optional<ProducerStates> readProducerSnapshot(long offset, int maxProducers) {
        return CheckpointFile.readBytes(
                        disk(), producerSnapshotPath(offset), MAX_PRODUCER_SNAPSHOT_BYTES)
                .flatMap(bytes -> ProducerStates.decodeSnapshot(bytes, maxProducers))
                .filter(states -> states.mapEndOffset() == offset);
    }

    /// Writes a producer snapshot. Durable on return.
    ///
    /// @param snapshot the result of [ProducerStates#encodeSnapshot]
    public void writeProducerSnapshot(long offset, byte[] snapshot) {
        var name = SegmentFileNames.of(offset, SegmentFileNames.PRODUCERS);
        CheckpointFile.replace(disk(), directory, name, snapshot);
    }

    /// Returns the base offsets of the segment files, ascending.
    public List<Long> segmentBaseOffsets() {
        return offsetsInNames(SegmentFileNames.LOG);
    }

    /// Returns the base offsets of the sidecars, ascending. Their segments may not exist.
    public List<Long> sidecarBaseOffsets() {
        return offsetsInNames(SegmentFileNames.SIDECAR);
    }

    /// Returns the offsets of the producer snapshots, ascending.
    public List<Long> producerSnapshots() {
        return offsetsInNames(SegmentFileNames.PRODUCERS);
    }

    private List<Long> offsetsInNames(String suffix) {
        return disk().list(directory).stream()
                .map(path -> path.getFileName().toString())
                .map(name -> SegmentFileNames.offsetIn(name, suffix))
                .filter(OptionalLong::isPresent)
                .map(OptionalLong::getAsLong)
                .sorted()
                .toList();
    }

    /// Deletes all but the newest `retainCount` producer snapshots. The snapshot at the log start
    /// offset is also kept, because it cannot be rebuilt from the log's batches.
    public void deleteOldProducerSnapshots(int retainCount, long logStartOffset) {
        var all = producerSnapshots();
        for (var at : all.subList(0, Math.max(0, all.size() - retainCount))) {
            if (at != logStartOffset) {
                disk().delete(producerSnapshotPath(at));
            }
        }
    }

    /// Deletes the producer snapshots above an offset. Durable on return.
    public void deleteProducerSnapshotsAbove(long offset) {
        var above = producerSnapshots().stream().filter(at -> at > offset).toList();
        above.forEach(at -> disk().delete(producerSnapshotPath(at)));
        if (!above.isEmpty()) {
            disk().syncDirectory(directory);
        }
    }

    private Path producerSnapshotPath(long offset) {
        return directory.resolve(SegmentFileNames.of(offset, SegmentFileNames.PRODUCERS));
    }

    private CheckpointFile epochsFile() {
        return new CheckpointFile(disk(), directory, EPOCHS, "EPOC", 1);
    }

    private CheckpointFile reconciledEpochFile() {
        return new CheckpointFile(disk(), directory, "reconciled-epoch", "RCON", 1);
    }

    private CheckpointFile logStartFile() {
        return new CheckpointFile(disk(), directory, LOG_START, "STRT", 1);
    }

    private static Optional<ByteBuffer> read(CheckpointFile file) {
        return switch (file.read()) {
            case CheckpointFile.ReadOutcome.Present(_, var payload) -> Optional.of(payload);
            case CheckpointFile.ReadOutcome.Missing _, CheckpointFile.ReadOutcome.Corrupt _ ->
                    Optional.empty();
        };
    }
}
