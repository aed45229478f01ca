// SPDX-License-Identifier: Apache-2.0
package dev.weir.diskspace;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.function.Supplier;

/// Reserves disk space with placeholder files, so that the node can still make small writes on a
/// full disk by shrinking or deleting those files. The file `ballast` reserves bytes, and the empty
/// files in `ballast.d` reserve inodes.
///
/// Space is released in small steps, just before a write needs it. Otherwise, the program that
/// filled the disk could take the released space too.
///
/// The files hold no useful data, so they are never flushed. An I/O error on them only leaves more
/// or less space reserved than intended.
///
/// On a file system that compresses data or never overwrites it, releasing the ballast may free
/// nothing (ADR 0047).
///
/// Thread-safe. The methods block on the disk.
public final class Ballast {

    /// The name of the file that holds the bytes.
    public static final String FILE = "ballast";

    /// The name of the directory whose files hold the inodes.
    public static final String DIRECTORY = "ballast.d";

    static final int STEP_BYTES = 128 << 10;

    /// The free space that [#refill] leaves, so that it never takes back the space that was
    /// released for a write.
    private static final long REFILL_MARGIN_BYTES = 16L << 20;

    private static final int REFILL_MARGIN_INODES = 32;

    private final Path bytesFile;
    private final Path inodesDirectory;
    private final Supplier<DiskSpace> space;
    private volatile boolean isComplete;

    /// Creates an accessor for the ballast in `directory`. Does not access the disk.
    public Ballast(Path directory) {
        this(directory, () -> DiskSpace.of(directory));
    }

    Ballast(Path directory, Supplier<DiskSpace> space) {
        this.bytesFile = directory.resolve(FILE);
        this.inodesDirectory = directory.resolve(DIRECTORY);
        this.space = space;
    }

    /// Runs `write`. After each failure for [lack of space][DiskShortage], releases one step and
    /// runs it again, so it must be repeatable. If it flushes, it must repeat its writes too.
    /// Throws its last failure if no ballast remains.
    public <T> T call(Supplier<T> write) {
        while (true) {
            try {
                return write.get();
            } catch (RuntimeException e) {
                if (!DiskShortage.isCauseOf(e) || !releaseStep()) {
                    throw e;
                }
            }
        }
    }

    /// Like [#call], for a write without a result.
    public void run(Runnable write) {
        var _ =
                call(
                        () -> {
                            write.run();
                            return true;
                        });
    }

    /// Releases ballast until `bytes` and `inodes` are free, for writes that cannot be repeated.
    ///
    /// @return false if the ballast did not suffice
    public boolean makeRoom(long bytes, int inodes) {
        while (true) {
            var now = space.get();
            if (!now.lacksBytes(bytes) && !now.lacksInodes(inodes)) {
                return true;
            }
            if (!(now.lacksBytes(bytes) ? releaseBytes() : releaseInode())) {
                return false;
            }
        }
    }

    /// Releases some bytes and an inode, because an error does not tell which kind is lacking.
    ///
    /// @return false if no ballast remains
    public boolean releaseStep() {
        boolean hasReleasedBytes = releaseBytes();
        return releaseInode() || hasReleasedBytes;
    }

    private synchronized boolean releaseBytes() {
        long sizeBytes = bytesFile.toFile().length();
        if (sizeBytes == 0) {
            return false;
        }
        isComplete = false;
        try (var file = new RandomAccessFile(bytesFile.toFile(), "rw")) {
            file.setLength(Math.max(0, sizeBytes - STEP_BYTES));
            return true;
        } catch (IOException _) {
            // A copy-on-write file system may need space to shorten a file, but not to delete it.
            return bytesFile.toFile().delete();
        }
    }

    private synchronized boolean releaseInode() {
        var files = inodesDirectory.toFile().listFiles();
        if (files == null || files.length == 0) {
            return false;
        }
        isComplete = false;
        return files[0].delete();
    }

    /// Creates or restores the ballast, as far as the disk has ample space for it. Does not access
    /// the disk if nothing was released since the ballast was last complete.
    public void refill(long bytes, int inodes) {
        if (isComplete) {
            return;
        }
        synchronized (this) {
            var now = space.get();
            boolean hasBytes = refillBytes(bytes, now);
            isComplete = refillInodes(inodes, now) && hasBytes;
        }
    }

    private boolean refillBytes(long bytes, DiskSpace now) {
        long sizeBytes = bytesFile.toFile().length();
        if (sizeBytes >= bytes) {
            return true;
        }
        if (now.lacksBytes(bytes - sizeBytes + REFILL_MARGIN_BYTES)) {
            return false;
        }
        // Write real zeros, because a sparse file would hold no space.
        try (var file = new RandomAccessFile(bytesFile.toFile(), "rw")) {
            var zeros = new byte[STEP_BYTES];
            file.seek(sizeBytes);
            for (long at = sizeBytes; at < bytes; at += zeros.length) {
                file.write(zeros, 0, (int) Math.min(zeros.length, bytes - at));
            }
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private boolean refillInodes(int inodes, DiskSpace now) {
        if (now.lacksInodes((long) inodes + REFILL_MARGIN_INODES)) {
            return false;
        }
        try {
            if (!Files.isDirectory(inodesDirectory)) {
                Files.createDirectory(inodesDirectory, ownerOnly());
            }
            for (int i = 0; i < inodes; i++) {
                var _ = inodesDirectory.resolve(Integer.toString(i)).toFile().createNewFile();
            }
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /// Returns the mode of all directories of a node.
    private FileAttribute<?>[] ownerOnly() {
        return inodesDirectory.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(
                            PosixFilePermissions.fromString("rwx------"))
                }
                : new FileAttribute<?>[0];
    }
}
