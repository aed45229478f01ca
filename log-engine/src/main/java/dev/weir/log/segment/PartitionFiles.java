// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogException;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerStates;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.LongSupplier;

/// One partition's directory: makes, names and renames away its files, and reads and writes the
/// small ones. Decides nothing.
///
/// **Threading:** one thread at a time for each file; the callers see to it.
public final class PartitionFiles {

    private static final String EPOCHS = "leader-epochs";
    private static final String LOG_START = "log-start";
    private static final int MAX_PRODUCER_SNAPSHOT_BYTES = 64 << 20;

    private final SegmentContext context;
    private final Path directory;
    private final TopicIdPartition partition;
    private final UUID directoryId;
    private final LongSupplier nonces;

    /// @param directory of the partition
    /// @param directoryId of the data directory
    /// @param nonces random numbers that never repeat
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

    /// The partition's directory; need not exist.
    public Path directory() {
        return directory;
    }

    /// Returns the files of the same partition in another directory of this disk.
    public PartitionFiles withDirectory(Path otherDirectory) {
        return new PartitionFiles(context, otherDirectory, partition, directoryId, nonces);
    }

    /// What all segments share.
    public SegmentContext context() {
        return context;
    }

    private Disk disk() {
        return context.disk();
    }

    /// Whether there is a directory: there is none before the first append.
    public boolean exists() {
        return disk().isDirectory(directory);
    }

    /// Makes the directory. Not durable before [#syncEntries].
    ///
    /// @return whether it was missing
    public boolean create() {
        if (exists()) {
            return false;
        }
        disk().createDirectories(directory);
        return true;
    }

    /// All entries are durable on return.
    ///
    /// @param includeParent whether the directory itself may be new
    public void syncEntries(boolean includeParent) {
        disk().syncDirectory(directory);
        if (includeParent) {
            disk().syncDirectory(Objects.requireNonNull(directory.getParent()));
        }
    }

    /// A random number that never repeats, for names.
    public long nonce() {
        return nonces.getAsLong();
    }

    /// A fresh identity for a segment of this partition.
    public SegmentIdentity identity(long baseOffset) {
        return new SegmentIdentity(
                partition.topicId(),
                partition.partition(),
                directoryId,
                nonces.getAsLong(),
                baseOffset);
    }

    /// Where the batches of a segment are.
    public Path log(long baseOffset) {
        return directory.resolve(SegmentFileNames.of(baseOffset, SegmentFileNames.LOG));
    }

    /// Where its sidecar is.
    public Path sidecar(long baseOffset) {
        return directory.resolve(SegmentFileNames.of(baseOffset, SegmentFileNames.SIDECAR));
    }

    /// A file that was made ready to become the next segment.
    ///
    /// @param file open, holding only zeros
    /// @param path its present name
    /// @param bytes its size, counted by the space budget
    public record PreallocatedFile(DiskFile file, Path path, long bytes) {}

    /// Allocates a file for the next segment. For the background.
    ///
    /// @param synced whether its zeros are durable on return
    /// @return empty if the budget or the disk has no room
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

    /// Gives a prepared file up.
    public void discard(PreallocatedFile preallocated) {
        context.preallocationBudget().free(preallocated.bytes());
        preallocated.file().close();
        deleteQuietly(preallocated.path());
    }

    private void deleteQuietly(Path path) {
        try {
            disk().delete(path);
        } catch (LogException _) {
            // The next opening finds it by its name.
        }
    }

    /// Makes the files of a new segment. Nothing of them is durable on return. When it throws, no
    /// file of these names is left that a later call would meet.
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

    /// Takes a segment out of the log: its batches first and durably, then its sidecar. In this
    /// order a crash can leave a sidecar without batches, which is nothing, but never batches
    /// without the sidecar that says where they were cut. After a call that found no room it may be
    /// called again, and goes on where that one stopped.
    ///
    /// @return the new name of the batches
    public Path renameForDeletion(long baseOffset) {
        var log = log(baseOffset);
        var deleted = findRenamed(log).orElseGet(() -> renameForDeletion(log));
        disk().syncDirectory(directory);
        var sidecar = sidecar(baseOffset);
        if (disk().exists(sidecar)) {
            deleteQuietly(renameForDeletion(sidecar));
        }
        return deleted;
    }

    /// Takes a segment out of the log that lies wholly below the recorded log start. Nothing has to
    /// be durable: what a crash brings back is removed by the next opening.
    ///
    /// @return the new name of the batches
    public Path renameExpired(long baseOffset) {
        var deleted = renameForDeletion(log(baseOffset));
        var sidecar = sidecar(baseOffset);
        if (disk().exists(sidecar)) {
            deleteQuietly(renameForDeletion(sidecar));
        }
        return deleted;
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

    /// Reads the epoch history.
    ///
    /// @return empty if there is none or it is damaged: it is rebuilt from the batches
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

    /// The same, but durable after [#syncEntries] only.
    public void writeEpochsUnsynced(LeaderEpochHistory epochs) {
        epochsFile().writeUnsynced(epochs.encode());
    }

    /// The same where nothing is lost with the file: the batches say what it does. Nothing waits
    /// for the disk.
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

    /// The log start offset that a reset or a removal set.
    public OptionalLong readLogStart() {
        return read(logStartFile())
                .map(bytes -> OptionalLong.of(bytes.getLong()))
                .orElse(OptionalLong.empty());
    }

    /// Sets the log start offset. Durable on return.
    public void writeLogStart(long offset) {
        logStartFile().write(ByteBuffer.allocate(Long.BYTES).putLong(0, offset).array());
    }

    /// Reads the producer states at an offset.
    public Optional<ProducerStates> readProducerSnapshot(long offset, int maxProducers) {
        return CheckpointFile.readBytes(
                        disk(), producerSnapshotPath(offset), MAX_PRODUCER_SNAPSHOT_BYTES)
                .flatMap(bytes -> ProducerStates.decodeSnapshot(bytes, maxProducers))
                .filter(states -> states.mapEndOffset() == offset);
    }

    /// Writes producer states. Durable on return.
    ///
    /// @param snapshot from [ProducerStates#encodeSnapshot]
    public void writeProducerSnapshot(long offset, byte[] snapshot) {
        var name = SegmentFileNames.of(offset, SegmentFileNames.PRODUCERS);
        CheckpointFile.replace(disk(), directory, name, snapshot);
    }

    /// Base offsets of the segment files, ascending.
    public List<Long> segmentBaseOffsets() {
        return offsetsInNames(SegmentFileNames.LOG);
    }

    /// Offsets at which there are producer states, rising.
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

    /// Removes all but the newest producer states. Those at the log start stay as long as it does:
    /// they came with a reset, and no batch of the log could tell them again.
    public void deleteOldProducerSnapshots(int retainCount, long logStartOffset) {
        var all = producerSnapshots();
        for (var at : all.subList(0, Math.max(0, all.size() - retainCount))) {
            if (at != logStartOffset) {
                disk().delete(producerSnapshotPath(at));
            }
        }
    }

    /// Removes the producer states above an offset. Durable on return.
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
