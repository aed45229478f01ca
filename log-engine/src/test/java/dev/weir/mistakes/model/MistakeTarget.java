// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import dev.weir.common.timeline.TimelineRelation;
import dev.weir.log.disk.Disk;

import java.nio.file.Path;

/// A machine to which operator mistakes happen: the files of one node, and the node itself while it
/// runs.
public interface MistakeTarget {

    /// Returns the node id, which a clone shares with its original.
    int id();

    boolean isRunning();

    /// Returns whether the node runs and has joined the cluster.
    boolean isReady();

    /// Returns the machine's disk. If the node is stopping, waits until its files no longer change.
    Disk disk();

    Path dataDir();

    default Path metadataDir() {
        return dataDir().resolve("metadata");
    }

    /// Returns whether a voter's metadata log consists of files in [#metadataDir], as opposed to a
    /// model of it.
    boolean hasMetadataFiles();

    /// Deletes the metadata log of a stopped machine.
    void deleteMetadata();

    /// Deletes all files of a stopped machine, including its metadata log.
    void wipe();

    /// Returns whether the node reports that the cluster's metadata does not continue its own.
    ///
    /// @param mismatch `DIVERGED` or `OTHER_FORMATION`
    boolean reports(TimelineRelation mismatch);
}
