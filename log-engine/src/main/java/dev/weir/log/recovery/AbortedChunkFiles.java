// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedChunk;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFileNames;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Stores a log's index of aborted transactions ([AbortedIndex]) on disk. The index is divided into
/// chunks, and each chunk is written to its own immutable file. The file name contains the chunk's
/// checksum, so rebuilding a chunk with different content does not overwrite a file that is still
/// in use.
///
/// All methods block on disk I/O and must not be called concurrently. Once stored, a chunk may be
/// read back from its file on any thread.
public final class AbortedChunkFiles {

    private final PartitionFiles files;

    public AbortedChunkFiles(PartitionFiles files) {
        this.files = files;
    }

    /// Writes the chunks that are only on the heap. Durable on return.
    public void store(AbortedIndex index) {
        for (var chunk : index.chunks()) {
            if (!chunk.isStored()) {
                file(chunk).write(chunk.content());
                chunk.onStored(() -> load(chunk));
            }
        }
    }

    /// Like [#store], but leaves the chunks on the heap if the disk is full or resources are
    /// exhausted.
    public void storeIfPossible(AbortedIndex index) {
        try {
            store(index);
        } catch (LogException.DiskFullException | LogException.ResourcesExhaustedException _) {
            // The next flush tries again.
        }
    }

    /// Connects the index of a decoded snapshot to its files.
    ///
    /// @return `false` if a file is missing or corrupt, which makes the snapshot unusable
    public boolean attach(AbortedIndex index) {
        for (var chunk : index.chunks()) {
            if (read(chunk).isEmpty()) {
                return false;
            }
            chunk.onStored(() -> load(chunk));
        }
        return true;
    }

    /// Deletes the files of all chunks that are in neither index.
    public void deleteExcept(AbortedIndex first, AbortedIndex second) {
        var used =
                Stream.concat(first.chunks().stream(), second.chunks().stream())
                        .map(chunk -> file(chunk).path())
                        .collect(Collectors.toSet());
        var disk = files.context().disk();
        for (var path : disk.list(files.directory())) {
            if (isChunkFile(path) && !used.contains(path)) {
                disk.delete(path);
            }
        }
    }

    /// Returns whether a path names the file of a chunk.
    public static boolean isChunkFile(Path path) {
        return path.toString().endsWith(SegmentFileNames.ABORTED);
    }

    private ByteBuffer load(AbortedChunk chunk) {
        var content = read(chunk);
        if (content.isEmpty()) {
            chunk.markCorrupt();
            files.context().onCorruption().accept(files.partition());
            throw new LogException.CorruptLogException(
                    file(chunk).path(),
                    0,
                    "a list of aborted transactions",
                    "a missing or corrupt file, which will be rebuilt");
        }
        return content.get();
    }

    private Optional<ByteBuffer> read(AbortedChunk chunk) {
        try {
            return file(chunk).read() instanceof CheckpointFile.ReadOutcome.Present(_, var payload)
                            && chunk.matches(payload)
                    ? Optional.of(payload)
                    : Optional.empty();
        } catch (LogException.MissingFileException | LogException.CorruptLogException _) {
            return Optional.empty();
        }
    }

    private CheckpointFile file(AbortedChunk chunk) {
        var suffix = ".%08x%s".formatted(chunk.checksum(), SegmentFileNames.ABORTED);
        return new CheckpointFile(
                files.context().disk(),
                files.directory(),
                SegmentFileNames.of(chunk.lastMarkerOffset(), suffix),
                "ABRT",
                1);
    }
}
