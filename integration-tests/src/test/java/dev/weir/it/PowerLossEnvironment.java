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

/// Machines whose power fails: each has a disk of its own, and a boot id that is another after each
/// time, by which a node knows that its page cache is gone. Needs root.
///
/// **Threading:** one thread.
final class PowerLossEnvironment implements ProcessCluster.NodeEnvironment, AutoCloseable {

    private static final int DISK_MIB = 512;

    private final Path directory;
    private final List<LoopDeviceDisk> disks = new ArrayList<>();

    private PowerLossEnvironment(Path directory) {
        this.directory = directory;
    }

    /// @param directory where the [ProcessCluster] will be
    static PowerLossEnvironment create(Path directory, int machines) {
        var environment = new PowerLossEnvironment(directory);
        // A node lives in a mount namespace for its boot id's sake. Without this it would hold on
        // to the disks of the others when they are taken out.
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

    /// Takes the power from some at once.
    ///
    /// @param isDiskFirst whether the disk fails under the node for a moment, which only one node's
    ///   may: ext4 answers some of the syncs that its shutdown meets with success, and has written
    ///   nothing. No disk without power says so. One replica's false word costs nothing; that of
    ///   two is a record that all have acknowledged and none has
    void cutPower(Collection<ClusterNodeProcess> nodes, boolean isDiskFirst) {
        if (!isDiskFirst || nodes.size() > 1) {
            nodes.forEach(ClusterNodeProcess::signalKill);
        }
        nodes.forEach(node -> disks.get(node.id() - 1).fail());
        nodes.forEach(ClusterNodeProcess::kill);
    }

    /// The power is back; the nodes are not started.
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
