// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.watch;

import java.util.Optional;

/// A queue of metadata changes for one reader, designed to feed a flow-controlled stream. The owner
/// polls while the stream can accept data, and is signalled when the queue becomes non-empty.
///
/// Only one thread at a time may call [#poll]. Any thread may call [#close].
public interface ImageWatch extends AutoCloseable {

    /// Returns the next event without blocking, or empty if there is none. Always returns empty
    /// after [ImageWatchEvent.Dropped].
    Optional<ImageWatchEvent> poll();

    /// Ends the watch. Idempotent.
    @Override
    void close();
}
