// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.common.message.ProduceRequestData;

/// A marker interface for Weir's replacement of `ImplicitLinkedHashCollection`, the collection in
/// which Kafka's generated messages hold entries that have a key. With the replacement, parsing a
/// request and building a response take linear time, even if a client chooses keys whose hash codes
/// collide.
///
/// Kafka's generated messages refer to the collection class by name, so the replacement has the
/// same name and must precede `kafka-clients` on the class path. Handlers only iterate over these
/// collections and append to them. To find entries by key, they use a map with `Comparable` keys,
/// or [EntriesByKey].
public interface KeyedEntries {

    /// Returns whether Kafka's messages use Weir's implementation in this JVM.
    static boolean isInUse() {
        return KeyedEntries.class.isInstance(new ProduceRequestData().topicData());
    }
}
