// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.QuorumException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/// Reserves space on the metadata disk, so that the node can halt safely before the disk is full.
///
/// On a full disk, Ratis leaves the file that holds the term and vote empty (ADR 0005), which
/// destroys the voter. The reserve is a file named `ballast` that is deleted when free space falls
/// below a watermark. Writes in progress can then complete, and the node halts.
///
/// Only one thread may call [#isExhausted].
final class MetadataDiskReserve {

    private static final int CHUNK_BYTES = 1 << 20;

    private final Path ballast;
    private final long minFreeBytes;
    private final LongSupplier usableBytes;

    private MetadataDiskReserve(Path ballast, long minFreeBytes, LongSupplier usableBytes) {
        this.ballast = ballast;
        this.minFreeBytes = minFreeBytes;
        this.usableBytes = usableBytes;
    }

    /// Creates the reserve, whose size equals the watermark.
    ///
    /// @param minFreeBytes the watermark; 0 disables the reserve
    /// @throws QuorumException.Io if the free space cannot cover both the reserve and the watermark
    static MetadataDiskReserve reserve(
            Path directory, long minFreeBytes, LongSupplier usableBytes) {
        var reserve =
                new MetadataDiskReserve(directory.resolve("ballast"), minFreeBytes, usableBytes);
        if (minFreeBytes == 0) {
            return reserve;
        }
        try {
            reserve.fill();
        } catch (IOException e) {
            throw new QuorumException.Io(reserve.ballast, "reserve space in", e);
        }
        return reserve;
    }

    /// Returns a supplier of the free bytes that this process can use on the directory's disk.
    static LongSupplier usableBytesOf(Path directory) {
        // Cached, because looking up a file store reads the whole mount table.
        var disk = new AtomicReference<@Nullable FileStore>();
        return () -> {
            try {
                var known = disk.get();
                if (known == null) {
                    known = Files.getFileStore(directory);
                    disk.set(known);
                }
                return known.getUsableSpace();
            } catch (IOException e) {
                throw new QuorumException.Io(directory, "determine the free space of", e);
            }
        };
    }

    /// Returns whether free space is below the watermark. If so, deletes the reserve, and the node
    /// must halt.
    boolean isExhausted() {
        if (minFreeBytes == 0 || usableBytes.getAsLong() >= minFreeBytes) {
            return false;
        }
        try {
            Files.deleteIfExists(ballast);
        } catch (IOException e) {
            throw new QuorumException.Io(ballast, "delete", e);
        }
        return true;
    }

    private void fill() throws IOException {
        var missing = minFreeBytes - (Files.exists(ballast) ? Files.size(ballast) : 0);
        var usable = usableBytes.getAsLong();
        if (usable < minFreeBytes + Math.max(0, missing)) {
            throw new IOException(
                    "disk nearly full: "
                            + usable
                            + " bytes are free, metadata needs "
                            + (minFreeBytes + Math.max(0, missing)));
        }
        if (missing <= 0) {
            return;
        }
        // Write real zeros, because a sparse file would reserve no space.
        try (var out =
                FileChannel.open(
                        ballast,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            var zeros = ByteBuffer.allocate(CHUNK_BYTES);
            for (var remaining = minFreeBytes; remaining > 0; remaining -= zeros.limit()) {
                out.write(zeros.clear().limit((int) Math.min(remaining, CHUNK_BYTES)));
            }
            out.force(true);
        }
    }
}
