// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A disk of its own for a node: an ext4 file system in a file, mounted where the node keeps its
/// data. Needs root.
///
/// **Threading:** one thread.
final class LoopDeviceDisk implements AutoCloseable {

    /// Between what a node keeps free of records and where it ends itself.
    private static final long REMAINING_BYTES = 50L << 20;

    /// Has the file system answer everything with an I/O error, and keep what was flushed: its
    /// `SHUTDOWN` call, without a flush of its log.
    private static final String SHUTDOWN_SCRIPT =
            "sysopen(D, $ARGV[0], 0) or die $!; $f = pack('L', 2); ioctl(D, 0x8004587d, $f) or die"
                    + " $!";

    private final Path mount;
    private boolean isFrozen;

    private LoopDeviceDisk(Path mount) {
        this.mount = mount;
    }

    /// @param mount made if it is not there; its name with `.disk` is the file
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

    /// From now on everything fails.
    void fail() {
        ShellCommand.run("perl", "-e", SHUTDOWN_SCRIPT, mount.toString());
    }

    /// It works again, with what had been flushed. Nobody uses it.
    void remount() {
        ShellCommand.run("umount", mount.toString());
        mount();
    }

    /// From now on nothing that is written ends, and nothing fails either.
    void freeze() {
        ShellCommand.run("fsfreeze", "--freeze", mount.toString());
        isFrozen = true;
    }

    /// Leaves room for the cluster's metadata, and none for records.
    void fill() throws IOException {
        var fillerBytes = Files.getFileStore(mount).getUsableSpace() - REMAINING_BYTES;
        ShellCommand.run("fallocate", "-l", String.valueOf(fillerBytes), fillerFile().toString());
    }

    /// There is room again.
    void freeSpace() {
        ShellCommand.run("rm", "-f", fillerFile().toString());
    }

    private Path fillerFile() {
        return mount.resolve("filling");
    }

    /// What waited is done.
    void unfreeze() {
        if (isFrozen) {
            ShellCommand.run("fsfreeze", "--unfreeze", mount.toString());
            isFrozen = false;
        }
    }

    @Override
    public void close() {
        unfreeze();
        ShellCommand.run("umount", "--lazy", mount.toString());
    }
}
