// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.common.TopicIdPartition;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.ObjectStore;

/// The services of a node that a [RemoteLogReader] uses. Thread-safe.
interface RemoteReadEnvironment {

    /// Returns the object store, and opens it if necessary. May block.
    ObjectStore store();

    PartitionKeys keys(TopicIdPartition partition);

    /// Runs a download on a thread that may block.
    void execute(Runnable download);

    /// Returns the number of downloads that can run at once; at least 4.
    int maxDownloads();

    /// Returns the current value of `remote.log.manager.fetch.max.bytes.per.second`.
    long maxBytesPerSecond();

    /// Called each time that a repeated download finds an object missing, or a page or a manifest
    /// corrupt. Must not block.
    ///
    /// @param offset the last offset of the part that could not be downloaded
    void onObjectUnreadable(TopicIdPartition partition, long offset);
}
