// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.WatchMetadataResponse;

import java.time.Duration;
import java.util.Optional;

/// A stream of cluster metadata changes. It starts with a snapshot, and then delivers each change
/// in order. After a broken connection, the watch reconnects, and a new snapshot replaces the
/// changes that it has missed. Metadata offsets never decrease.
///
/// Not thread-safe.
public interface MetadataWatch extends AutoCloseable {

    /// Returns the next update, blocking until one arrives or the timeout expires.
    ///
    /// @param timeout the maximum time to wait
    /// @return the update, or empty if the timeout expired or the thread was interrupted
    /// @throws ClientException if the watch is closed or fails with an error that is not retriable
    Optional<WatchMetadataResponse> next(Duration timeout);

    /// Cancels the watch. Later calls to [#next] throw [ClientException.Closed].
    @Override
    void close();
}
