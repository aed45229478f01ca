// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import java.util.LinkedHashMap;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;

/// Remembers the topics that a client has just created or altered, so that it can use them at once.
///
/// A change returns when one node has applied it. Behind a load balancer, the next call can reach a
/// node that has not, and that would report the topic as unknown. Lookups of such a topic therefore
/// ask the node to wait for the change's offset in the metadata log. Entries expire, because a
/// cluster whose metadata is later restored from an older copy may never reach that offset.
///
/// Thread-safe.
public final class RecentTopicChanges {
    private static final long RETENTION_NS = TimeUnit.SECONDS.toNanos(5);
    private static final int MAX_TOPICS = 256;

    private record Change(long metadataOffset, long atNs) {}

    private final SequencedMap<String, Change> changes = new LinkedHashMap<>();

    public synchronized void onChanged(String topic, long metadataOffset) {
        changes.putLast(topic, new Change(metadataOffset, System.nanoTime()));
        if (changes.size() > MAX_TOPICS) {
            changes.pollFirstEntry();
        }
    }

    public synchronized void onDeleted(String topic) {
        changes.remove(topic);
    }

    /// Returns the metadata offset of the topic's latest change, or empty if none is recent.
    public synchronized OptionalLong metadataOffset(String topic) {
        var change = changes.get(topic);
        return change == null || System.nanoTime() - change.atNs() > RETENTION_NS
                ? OptionalLong.empty()
                : OptionalLong.of(change.metadataOffset());
    }

    /// Returns whether a node that does not know the topic may only be lagging.
    public boolean contains(String topic) {
        return metadataOffset(topic).isPresent();
    }
}
