// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageSnapshotCodec;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// Reads and writes the file that holds the initial metadata image of a segment of the metadata
/// history.
///
/// The format is big-endian: the 8 bytes `WEIRHIM1`, the segment's wall-clock creation time in
/// milliseconds (8 bytes), the CRC-32C of the time and the image (4 bytes), and the image as
/// written by [ImageSnapshotCodec]. The file is written atomically and durably, and is never
/// modified.
final class HistoryImageFile {

    private static final byte[] MAGIC = "WEIRHIM1".getBytes(StandardCharsets.US_ASCII);
    private static final int TIME_OFFSET = 8;
    private static final int CRC_OFFSET = 16;
    private static final int IMAGE_OFFSET = 20;

    private HistoryImageFile() {}

    /// Writes the file and returns its size in bytes.
    static long write(Path file, long timeMs, ClusterImage image) {
        var bytes = new ByteArrayOutputStream();
        try {
            bytes.write(new byte[IMAGE_OFFSET]);
            ImageSnapshotCodec.write(image, bytes);
        } catch (IOException e) {
            throw new QuorumException.Io(file, "write", e);
        }
        var content = bytes.toByteArray();
        ByteBuffer.wrap(content)
                .put(MAGIC)
                .putLong(timeMs)
                .putInt(CRC_OFFSET, crc(timeMs, content));
        AtomicFile.write(file, content);
        return content.length;
    }

    /// Returns the segment's creation time, in milliseconds since the epoch.
    static long timeMs(Path file) {
        var header = ByteBuffer.allocate(IMAGE_OFFSET);
        try (var in = FileChannel.open(file, StandardOpenOption.READ)) {
            while (header.hasRemaining()) {
                if (in.read(header) < 0) {
                    throw new QuorumException.Corrupt(file, "the file is shorter than its header");
                }
            }
        } catch (IOException e) {
            throw new QuorumException.Io(file, "read", e);
        }
        checkMagic(file, header.array());
        return header.getLong(TIME_OFFSET);
    }

    /// Reads the image and verifies its checksum.
    ///
    /// @throws IOException if the file cannot be read or no longer exists
    static ClusterImage read(Path file) throws IOException {
        var content = Files.readAllBytes(file);
        if (content.length < IMAGE_OFFSET) {
            throw new QuorumException.Corrupt(file, "the file is shorter than its header");
        }
        checkMagic(file, content);
        var header = ByteBuffer.wrap(content);
        if (header.getInt(CRC_OFFSET) != crc(header.getLong(TIME_OFFSET), content)) {
            throw new QuorumException.Corrupt(file, "checksum mismatch");
        }
        return ImageSnapshotCodec.read(
                new ByteArrayInputStream(content, IMAGE_OFFSET, content.length - IMAGE_OFFSET));
    }

    private static void checkMagic(Path file, byte[] content) {
        if (!Arrays.equals(content, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            throw new QuorumException.Corrupt(file, "not a metadata history image");
        }
    }

    private static int crc(long timeMs, byte[] content) {
        var crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, timeMs));
        crc.update(content, IMAGE_OFFSET, content.length - IMAGE_OFFSET);
        return (int) crc.getValue();
    }
}
