// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.checkpoint;

import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/// A small, checksummed file that is replaced atomically: after a crash, it has either its old or
/// its new content.
///
/// A write stores a [ChecksummedFrame] in `<name>.tmp`, flushes it, renames it over the file and
/// syncs the directory.
///
/// Not thread-safe: the caller must serialize writes to the same file.
public final class CheckpointFile {

    /// The suffix of the temporary file to which new content is written. A leftover from an
    /// interrupted write is ignored, and replaced by the next write.
    public static final String TMP_SUFFIX = ".tmp";

    private static final int MAX_FILE_BYTES = ChecksummedFrame.MAX_PAYLOAD_BYTES + 64;

    private final Disk disk;
    private final Path directory;
    private final String name;
    private final String kind;
    private final int version;

    /// @param directory the existing directory that contains the file
    /// @param kind four ASCII letters that identify the type of file
    /// @param version the payload version that is written, and the highest that can be read
    public CheckpointFile(Disk disk, Path directory, String name, String kind, int version) {
        this.disk = disk;
        this.directory = directory;
        this.name = name;
        this.kind = kind;
        this.version = version;
    }

    /// The result of reading the file.
    public sealed interface ReadOutcome {

        /// The file is valid.
        ///
        /// @param version the payload version
        /// @param payload the payload, at position 0
        record Present(int version, ByteBuffer payload) implements ReadOutcome {}

        /// The file does not exist.
        record Missing() implements ReadOutcome {}

        /// The file is corrupt or has an unsupported version.
        ///
        /// @param reason a description for log and error messages
        record Corrupt(String reason) implements ReadOutcome {}
    }

    public Path path() {
        return directory.resolve(name);
    }

    /// Replaces the content. Durable on return. If this throws, the file has either its old or its
    /// new content.
    public void write(byte[] payload) {
        replace(disk, directory, name, ChecksummedFrame.encode(kind, version, payload));
    }

    /// Like [#write], but the change is durable only once the caller has synced the directory.
    public void writeUnsynced(byte[] payload) {
        writeAndRename(
                disk, directory, name, ChecksummedFrame.encode(kind, version, payload), true);
    }

    /// Writes the initial content without flushing it. The file may be corrupt after a crash, so
    /// use this only for data that can be rebuilt.
    public void writeUnflushed(byte[] payload) {
        var bytes = ChecksummedFrame.encode(kind, version, payload);
        if (disk.exists(path())) {
            writeAndRename(disk, directory, name, bytes, false);
            return;
        }
        try (var out = disk.create(path())) {
            out.write(0, ByteBuffer.wrap(bytes));
        }
    }

    /// Reads the content. A file with a newer payload version is reported as corrupt, with that
    /// reason.
    public ReadOutcome read() {
        var bytes = readBytes(disk, path(), MAX_FILE_BYTES);
        if (bytes.isEmpty()) {
            return new ReadOutcome.Missing();
        }
        return switch (ChecksummedFrame.decode(kind, version, bytes.get())) {
            case ChecksummedFrame.DecodeResult.Valid(var foundVersion, var payload) ->
                    new ReadOutcome.Present(foundVersion, payload);
            case ChecksummedFrame.DecodeResult.Corrupt(var reason) ->
                    new ReadOutcome.Corrupt(reason);
            case ChecksummedFrame.DecodeResult.UnsupportedVersion(var foundVersion) ->
                    new ReadOutcome.Corrupt(
                            "the file was written by a newer version of Weir: its format version is"
                                    + " "
                                    + foundVersion
                                    + ", and the highest supported is "
                                    + version);
        };
    }

    /// Deletes the file if it exists. Durable on return.
    public void delete() {
        if (disk.exists(path())) {
            disk.delete(path());
            disk.syncDirectory(directory);
        }
    }

    /// Atomically replaces a file with `bytes`, without adding a frame. Durable on return.
    public static void replace(Disk disk, Path directory, String name, byte[] bytes) {
        writeAndRename(disk, directory, name, bytes, true);
        disk.syncDirectory(directory);
    }

    private static void writeAndRename(
            Disk disk, Path directory, String name, byte[] bytes, boolean flush) {
        var tmp = directory.resolve(name + TMP_SUFFIX);
        if (disk.exists(tmp)) {
            disk.delete(tmp);
        }
        try (var out = disk.create(tmp)) {
            out.write(0, ByteBuffer.wrap(bytes));
            if (flush) {
                out.flush();
            }
        }
        disk.rename(tmp, directory.resolve(name));
    }

    /// Reads a whole file.
    ///
    /// @return empty if the file does not exist; the first `maxBytes + 1` bytes if it is larger
    ///   than `maxBytes`
    public static Optional<byte[]> readBytes(Disk disk, Path file, int maxBytes) {
        if (!disk.exists(file)) {
            return Optional.empty();
        }
        try (var in = disk.open(file)) {
            var bytes = new byte[(int) Math.min(in.sizeBytes(), maxBytes + 1L)];
            var count = in.read(0, ByteBuffer.wrap(bytes));
            if (count != bytes.length) {
                throw new LogException.CorruptLogException(
                        file, count, bytes.length + " bytes", count + " bytes");
            }
            return Optional.of(bytes);
        }
    }
}
