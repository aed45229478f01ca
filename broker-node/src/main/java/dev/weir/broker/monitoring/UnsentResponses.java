// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.monitoring;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;

/// Limits the memory of the scrape responses that are being sent.
///
/// A response can have several megabytes, and stays in memory until its client has read it. Beyond
/// the limit, the threads of the oldest responses are interrupted, which closes their connections.
/// A scraper that has stopped reading thus neither fills the heap nor makes others wait.
/// Thread-safe.
final class UnsentResponses {

    private final long maxBytes;

    @GuardedBy("this")
    private final SequencedMap<Thread, Integer> sizes = new LinkedHashMap<>();

    @GuardedBy("this")
    private long totalBytes;

    /// @param maxBytes may be exceeded by the two newest responses, so that a pair of Prometheus
    ///   servers always works
    UnsentResponses(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /// Registers the response that the current thread is about to send.
    synchronized void add(int sizeBytes) {
        sizes.put(Thread.currentThread(), sizeBytes);
        totalBytes += sizeBytes;
        while (totalBytes > maxBytes && sizes.size() > 2) {
            var oldest = sizes.pollFirstEntry();
            totalBytes -= oldest.getValue();
            oldest.getKey().interrupt();
        }
    }

    /// Removes the current thread's response, unless it has been interrupted.
    synchronized void remove() {
        totalBytes -= Objects.requireNonNullElse(sizes.remove(Thread.currentThread()), 0);
    }
}
