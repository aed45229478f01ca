// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.WatchMetadataResponse;

import java.time.Duration;
import java.util.Optional;

/// A stream of cluster metadata changes. It starts with a snapshot, or with the changes after a
/// given metadata offset, and then delivers every change once and in order, including across
/// reconnects.
///
/// Not thread-safe.
public interface MetadataWatch extends AutoCloseable {

    /// Returns the next update, blocking until one arrives or the timeout expires.
    ///
    /// @param timeout the maximum time to wait
    /// @return the update, or empty if the timeout expired or the thread was interrupted
    /// @throws ClientException if the watch is closed or cannot resume, for example because the
    ///   changes after its offset are no longer retained
    Optional<WatchMetadataResponse> next(Duration timeout);

    /// Cancels the watch. Later calls to [#next] throw [ClientException.Closed].
    @Override
    void close();
}
