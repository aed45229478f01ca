// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tracks the node's open client streams so that they can be ended at shutdown. Thread-safe.
public final class OpenStreamRegistry {

    private final Set<Stream> streams = ConcurrentHashMap.newKeySet();

    /// An open stream.
    public interface Stream {

        /// Stops accepting requests, and ends the stream once all pending responses are sent.
        void stop();
    }

    public void add(Stream stream) {
        streams.add(stream);
    }

    public void remove(Stream stream) {
        streams.remove(stream);
    }

    /// Asks every stream to end. The caller must already be rejecting new streams.
    public void stopAll() {
        streams.forEach(Stream::stop);
    }

    /// Returns the number of open streams.
    public int count() {
        return streams.size();
    }
}
