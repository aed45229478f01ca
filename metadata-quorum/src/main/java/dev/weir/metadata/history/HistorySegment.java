// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

import dev.weir.metadata.QuorumException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// One segment of the metadata history: a file with a metadata image and a file with the batches
/// applied after it.
///
/// @param directory the history directory
/// @param baseOffset the offset of the image, after which both files are named
/// @param createdMs the creation time, in milliseconds since the epoch
record HistorySegment(Path directory, long baseOffset, long createdMs) {

    private static final String IMAGE_SUFFIX = ".image";
    private static final String DELTAS_SUFFIX = ".deltas";

    /// File names are zero-padded to this length, so that they sort by offset.
    private static final int NAME_DIGITS = 20;

    Path imageFile() {
        return directory.resolve(name(baseOffset) + IMAGE_SUFFIX);
    }

    Path deltasFile() {
        return directory.resolve(name(baseOffset) + DELTAS_SUFFIX);
    }

    /// Returns the segment whose image file is `file`, or null if it is not an image file.
    static @Nullable HistorySegment ofImageFile(Path file) {
        var name = String.valueOf(file.getFileName());
        var parent = file.getParent();
        if (parent == null
                || name.length() != NAME_DIGITS + IMAGE_SUFFIX.length()
                || !name.endsWith(IMAGE_SUFFIX)) {
            return null;
        }
        try {
            var baseOffset = Long.parseLong(name.substring(0, NAME_DIGITS));
            return new HistorySegment(parent, baseOffset, HistoryImageFile.timeMs(file));
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /// Returns the total size of both files.
    long sizeBytes() {
        try {
            var deltas = deltasFile();
            return Files.size(imageFile()) + (Files.exists(deltas) ? Files.size(deltas) : 0);
        } catch (IOException e) {
            throw new QuorumException.Io(imageFile(), "read the size of", e);
        }
    }

    /// Deletes both files. The image goes first, so that a crash leaves only a stray delta file,
    /// which is removed on the next open.
    void delete() {
        try {
            Files.deleteIfExists(imageFile());
            Files.deleteIfExists(deltasFile());
        } catch (IOException e) {
            throw new QuorumException.Io(imageFile(), "delete", e);
        }
    }

    private static String name(long baseOffset) {
        return String.format("%0" + NAME_DIGITS + "d", baseOffset);
    }
}
