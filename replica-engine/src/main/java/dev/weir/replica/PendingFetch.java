// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

/// A handle for cancelling a fetch that may still be waiting for records.
public interface PendingFetch {

    /// Cancels the fetch. Thread-safe; a second call has no effect.
    ///
    /// @return `true` if the listener will never be called; `false` if it has been called or is
    ///   about to be
    boolean cancel();
}
