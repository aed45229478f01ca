// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.common.message.ProduceRequestData;

/// A marker interface that lets a node check that it has loaded Weir's version of Kafka's
/// `ImplicitLinkedHashCollection` class.
///
/// Kafka's generated messages use that collection for entries with a key, such as topics by name. A
/// client can make Kafka's version slow by choosing keys whose hash codes collide. With Weir's
/// version, parsing a request and building a response take linear time for any keys. Both versions
/// have the same class name, so Weir's must precede `kafka-clients` on the class path.
///
/// Request handlers only iterate over these collections and append to them. To find entries by key,
/// they use a map with `Comparable` keys, or [EntriesByKey].
///
/// A limit on similar keys, checked before parsing, was rejected: it would need a second parser,
/// would not cover responses, and would refuse some ordinary requests. Kafka clients in the same
/// JVM use Weir's version too, so it must keep the library's whole public API.
public interface KeyedEntries {

    /// Returns whether Kafka's messages use Weir's implementation in this JVM.
    static boolean isInUse() {
        return KeyedEntries.class.isInstance(new ProduceRequestData().topicData());
    }
}
