// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import java.util.HashMap;
import java.util.Map;

/// The highest leader epoch heard of in each partition that is produced to: a node whose metadata
/// is older must not send a producer back to a leader that is over.
///
/// Any thread.
final class LeaderEpochTracker {

    /// A topic that is made anew under its old name begins at epoch 0 again.
    private record TopicEpochs(ByteString id, Map<Integer, Integer> highestEpochs) {}

    private final Map<String, TopicEpochs> topics = new HashMap<>();

    /// A description named an epoch.
    ///
    /// @return whether none above it is known
    synchronized boolean updateFromMetadata(
            String topic, ByteString topicId, int partition, int epoch) {
        var known = topics.get(topic);
        if (known == null || !known.id.equals(topicId)) {
            known = new TopicEpochs(topicId, new HashMap<>());
            topics.put(topic, known);
        }
        return known.highestEpochs.merge(partition, epoch, Math::max) == epoch;
    }

    /// The topic is gone, it seems.
    synchronized void remove(String topic) {
        topics.remove(topic);
    }

    /// A node that refused named an epoch.
    synchronized void updateFromError(String topic, int partition, int epoch) {
        var known = topics.get(topic);
        if (known != null) {
            known.highestEpochs.merge(partition, epoch, Math::max);
        }
    }
}
