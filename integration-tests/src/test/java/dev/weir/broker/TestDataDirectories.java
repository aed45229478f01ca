// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.replica.Clocks;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.replica.storage.DataDirectoryConfig;
import dev.weir.replica.storage.DirectoryDependencies;
import dev.weir.replica.storage.DirectoryOpener;

import java.nio.file.Path;
import java.util.UUID;

/// Formats and opens data directories on a given [Disk], such as a simulated one.
public final class TestDataDirectories {

    private TestDataDirectories() {}

    /// Formats a data directory with a random directory id.
    public static void format(Disk disk, Path path, UUID clusterId, int nodeId) {
        DataDirectory.format(
                disk,
                path,
                path.resolve("metadata"),
                new LogDirectoryIdentity(clusterId, nodeId, UUID.randomUUID()));
    }

    /// Opens a formatted data directory.
    public static DataDirectory open(
            DataDirectoryConfig config, Disk disk, DirectoryDependencies ports, UUID incarnation) {
        return open(config, disk, BootId.ofThisMachine(), ports, incarnation);
    }

    /// Opens a formatted data directory as if the machine had the given boot id.
    static DataDirectory open(
            DataDirectoryConfig config,
            Disk disk,
            BootId bootId,
            DirectoryDependencies ports,
            UUID incarnation) {
        return DataDirectory.open(
                config,
                new DataDirectory.Environment(disk, bootId, Clocks.SYSTEM, incarnation, ports));
    }

    /// Returns an opener of directories on the real disk that use the given clocks.
    static DirectoryOpener withClocks(Clocks clocks) {
        return (config, ports, incarnation) ->
                DataDirectory.open(
                        config,
                        new DataDirectory.Environment(
                                new RealDisk(),
                                BootId.ofThisMachine(),
                                clocks,
                                incarnation,
                                ports));
    }
}
