// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Manages the file of the write-ahead [Journal]. The file is divided into chunks, and each write
/// adds one [JournalFrame] to a chunk. A chunk is reused once none of its frames is needed, and the
/// file grows only if no chunk is free.
///
/// A new journal becomes valid only in the last step of its creation, which writes its ID to the
/// data directory's identity file. After a crash before that step, the directory is treated as
/// having no journal, so a partly created journal is never used.
///
/// Not thread-safe, except for [#id] and [#isAt].
public final class JournalFile {
    /// The name of the file in its data directory.
    public static final String NAME = "journal.wal";

    /// The name of the file that records which frames are needed.
    public static final String CHECKPOINT_NAME = "journal-checkpoint";

    /// A larger write of zeros would create larger pages in the kernel's cache, which makes every
    /// small write and flush more expensive.
    private static final int ZEROS_PER_WRITE_BYTES = 32 << 10;

    private final DiskFile file;
    private final long id;
    private final Optional<Object> fileKey;
    private final JournalConfig config;

    /// For each chunk of the file, the sequence number of its last frame, or 0.
    private final long[] lastSequences;

    private final byte[] padding;

    /// Volatile for [#isAt].
    private volatile int chunkCount;

    private long position;
    private long chunkEndPosition;

    private JournalFile(DiskFile file, Optional<Object> fileKey, long id, JournalConfig config) {
        this.fileKey = fileKey;
        this.file = file;
        this.id = id;
        this.config = config;
        this.lastSequences = new long[config.maxChunks()];
        this.padding = new byte[config.blockBytes()];
    }

    /// Creates an empty journal in a directory that has none. Durable on return.
    static JournalFile create(Disk disk, Path directory, long id, JournalConfig config) {
        return create(disk, directory, id, config, JournalCheckpoint.EMPTY);
    }

    /// Creates an empty journal whose first frame will have the sequence number in `start`.
    static JournalFile create(
            Disk disk, Path directory, long id, JournalConfig config, JournalCheckpoint start) {
        remove(disk, directory);
        var path = directory.resolve(NAME);
        var file = disk.create(path);
        try {
            var created =
                    new JournalFile(file, disk.status(path).map(Disk.FileStatus::key), id, config);
            created.grow();
            // An empty file is then evidence of damage.
            created.file.flush();
            start.write(disk, directory, id);
            LogDirectoryIdentity.recordJournal(disk, directory, id);
            return created;
        } catch (LogException e) {
            file.close();
            throw e;
        }
    }

    /// Removes the directory's journal, or the remains of one. None of its frames may be needed.
    static void remove(Disk disk, Path directory) {
        LogDirectoryIdentity.clearJournal(disk, directory);
        for (var name : List.of(NAME, CHECKPOINT_NAME)) {
            if (disk.exists(directory.resolve(name))) {
                disk.delete(directory.resolve(name));
            }
        }
    }

    long id() {
        return id;
    }

    /// Returns whether `path` still names this file, at its full size.
    boolean isAt(Disk disk, Path path) {
        long sizeBytes = (long) chunkCount * config.chunkBytes();
        return disk.status(path)
                .filter(status -> fileKey.equals(Optional.of(status.key())))
                .filter(status -> status.sizeBytes() >= sizeBytes)
                .isPresent();
    }

    /// Returns the size limit of the next frame, in bytes.
    int remainingBytes() {
        return (int) (chunkEndPosition - position);
    }

    /// Continues in a free chunk, and grows the file if there is none.
    ///
    /// @param startSequence the first needed frame according to the checkpoint file
    /// @return `false` if the journal is full
    /// @throws LogException.DiskFullException if the file cannot grow
    boolean advanceToFreeChunk(long startSequence) {
        int chunk = 0;
        while (chunk < chunkCount && lastSequences[chunk] >= startSequence) {
            chunk++;
        }
        if (chunk == config.maxChunks()) {
            return false;
        }
        if (chunk == chunkCount) {
            grow();
        }
        position = (long) chunk * config.chunkBytes();
        chunkEndPosition = position + config.chunkBytes();
        return true;
    }

    /// Adds a chunk of zeros. The flush of a frame in it then changes no file system metadata.
    private void grow() {
        long endBytes = (chunkCount + 1L) * config.chunkBytes();
        for (long size = file.sizeBytes(); size < endBytes; size = file.sizeBytes()) {
            file.allocate(size, Math.min(endBytes, size + ZEROS_PER_WRITE_BYTES));
        }
        chunkCount = (int) (endBytes / config.chunkBytes());
    }

    /// Completes a frame, writes it and flushes the file.
    ///
    /// @param frame space for the header and the entries, up to its position; at most
    ///   [#remainingBytes]
    /// @return the number of bytes written; 0 if the process lacks the resources to write now
    int append(ByteBuffer frame, long sequence) {
        JournalFrame.putHeader(frame, id, sequence);
        int bytes = Math.ceilDiv(frame.position(), config.blockBytes()) * config.blockBytes();
        frame.put(padding, 0, bytes - frame.position());
        try {
            file.write(position, frame.flip());
        } catch (LogException.ResourcesExhaustedException _) {
            return 0;
        }
        file.flush();
        lastSequences[(int) (position / config.chunkBytes())] = sequence;
        position += bytes;
        return bytes;
    }

    void close() {
        file.close();
    }
}
