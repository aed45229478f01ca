// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.watch;

/// A handle for unsubscribing an [ImageListener] from metadata changes.
public interface ImageSubscription extends AutoCloseable {

    /// Unsubscribes the listener. Idempotent. A call that is already in progress may still be
    /// delivered.
    @Override
    void close();
}
