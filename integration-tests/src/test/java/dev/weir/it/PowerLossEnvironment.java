// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/// Simulates power loss for the nodes of a [ProcessCluster]. Each node has its own
/// [LoopDeviceDisk], which loses unflushed data, and a boot id that changes with every power loss,
/// from which the node detects that the page cache was lost. Requires root.
///
/// Not thread-safe.
final class PowerLossEnvironment implements ProcessCluster.NodeEnvironment, AutoCloseable {

    private static final int DISK_MIB = 512;

    private final Path directory;
    private final List<LoopDeviceDisk> disks = new ArrayList<>();

    private PowerLossEnvironment(Path directory) {
        this.directory = directory;
    }

    /// @param directory the directory of the [ProcessCluster]
    static PowerLossEnvironment create(Path directory, int machines) {
        var environment = new PowerLossEnvironment(directory);
        // Each node runs in a mount namespace so that it can have its own boot id. Without a shared
        // mount, that namespace would keep the other nodes' disks mounted after they are unmounted
        // here.
        ShellCommand.run("mount", "--bind", directory.toString(), directory.toString());
        ShellCommand.run("mount", "--make-shared", directory.toString());
        for (var id = 1; id <= machines; id++) {
            environment.disks.add(
                    LoopDeviceDisk.mount(directory.resolve("node-" + id, "data"), DISK_MIB));
            environment.boot(id);
        }
        return environment;
    }

    private void boot(int id) {
        try {
            Files.writeString(bootId(id), UUID.randomUUID() + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path bootId(int id) {
        return directory.resolve("node-" + id, "boot_id");
    }

    @Override
    public String host(int node) {
        return ProcessCluster.LOOPBACK.host(node);
    }

    @Override
    public List<String> commandPrefix(int node) {
        var bind = "mount --bind '%s' /proc/sys/kernel/random/boot_id && exec \"$@\"";
        return List.of(
                "unshare",
                "--mount",
                "--propagation",
                "slave",
                "sh",
                "-c",
                bind.formatted(bootId(node)),
                "sh");
    }

    @Override
    public String extraConfig(int node) {
        return "";
    }

    /// Cuts the power of several nodes at the same time.
    ///
    /// @param isDiskFirst whether the disk fails shortly before the process is killed. This is
    ///   ignored for more than one node: ext4 can report success for a sync that races with its
    ///   shutdown although nothing was written, which a real disk without power never does. A false
    ///   success on one replica is harmless, but on two it could lose an acknowledged record
    void cutPower(Collection<ClusterNodeProcess> nodes, boolean isDiskFirst) {
        if (!isDiskFirst || nodes.size() > 1) {
            nodes.forEach(ClusterNodeProcess::signalKill);
        }
        nodes.forEach(node -> disks.get(node.id() - 1).fail());
        nodes.forEach(ClusterNodeProcess::kill);
    }

    /// Remounts the nodes' disks and changes their boot ids. Does not start the nodes.
    void restorePower(Collection<ClusterNodeProcess> nodes) {
        for (var node : nodes) {
            disks.get(node.id() - 1).remount();
            boot(node.id());
        }
    }

    @Override
    public void close() {
        disks.forEach(LoopDeviceDisk::close);
        ShellCommand.run("umount", "--lazy", directory.toString());
    }
}
