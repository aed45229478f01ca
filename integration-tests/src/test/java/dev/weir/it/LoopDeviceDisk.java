// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A loop-mounted ext4 file system that serves as a node's disk and can be failed, frozen or
/// filled. Requires root.
///
/// A process in another mount namespace keeps its copy of the mount, which breaks [#remount]. Tests
/// that create mount namespaces therefore belong to other shards than those that call it, unless
/// the mount is shared, as in [PowerLossEnvironment].
///
/// Not thread-safe.
final class LoopDeviceDisk implements AutoCloseable {

    /// The free space that [#fill] leaves: so little that a node rejects records, but enough that
    /// it keeps voting.
    private static final long REMAINING_BYTES = 50L << 20;

    /// Calls the `EXT4_IOC_SHUTDOWN` ioctl without flushing the journal. The file system then fails
    /// every operation with an I/O error and keeps only flushed data.
    private static final String SHUTDOWN_SCRIPT =
            "sysopen(D, $ARGV[0], 0) or die $!; $f = pack('L', 2); ioctl(D, 0x8004587d, $f) or die"
                    + " $!";

    private final Path mount;
    private boolean isFrozen;

    private LoopDeviceDisk(Path mount) {
        this.mount = mount;
    }

    /// Creates and mounts a file system.
    ///
    /// @param mount the mount point, created if necessary; the image file has the same name plus
    ///   `.disk`
    static LoopDeviceDisk mount(Path mount, int sizeMib) {
        var disk = new LoopDeviceDisk(mount);
        var file = disk.file();
        try {
            Files.createDirectories(mount);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        ShellCommand.run("truncate", "-s", sizeMib + "M", file.toString());
        ShellCommand.run("mkfs.ext4", "-q", "-F", file.toString());
        disk.mount();
        return disk;
    }

    private Path file() {
        return mount.resolveSibling(mount.getFileName() + ".disk");
    }

    private void mount() {
        ShellCommand.run("mount", "-o", "loop", file().toString(), mount.toString());
    }

    /// Makes all further operations fail with an I/O error.
    void fail() {
        ShellCommand.run("perl", "-e", SHUTDOWN_SCRIPT, mount.toString());
    }

    /// Remounts the file system after [#fail], with only the flushed data. It must not be in use.
    void remount() {
        ShellCommand.run("umount", mount.toString());
        mount();
    }

    /// Blocks all writes, without an error, until [#unfreeze] is called.
    void freeze() {
        ShellCommand.run("fsfreeze", "--freeze", mount.toString());
        isFrozen = true;
    }

    /// Fills the disk, leaving space for cluster metadata but not for records.
    void fill() throws IOException {
        var fillerBytes = Files.getFileStore(mount).getUsableSpace() - REMAINING_BYTES;
        ShellCommand.run("fallocate", "-l", String.valueOf(fillerBytes), fillerFile().toString());
    }

    /// Frees the space that [#fill] used.
    void freeSpace() {
        ShellCommand.run("rm", "-f", fillerFile().toString());
    }

    private Path fillerFile() {
        return mount.resolve("filling");
    }

    /// Unblocks the writes that [#freeze] blocked.
    void unfreeze() {
        if (isFrozen) {
            ShellCommand.run("fsfreeze", "--unfreeze", mount.toString());
            isFrozen = false;
        }
    }

    long usableBytes() {
        return mount.toFile().getUsableSpace();
    }

    /// Unmounts the file system and deletes its image.
    void delete() throws IOException {
        close();
        Files.delete(file());
    }

    @Override
    public void close() {
        unfreeze();
        ShellCommand.run("umount", "--lazy", mount.toString());
    }
}
