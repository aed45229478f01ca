// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

/// An unvalidated reference to a partition in a request: the topic's name or id, and the partition
/// number. It is ordered, so that hash maps stay fast if clients choose keys with equal hash codes.
///
/// @param number may be out of range for the topic
public record RequestedPartition(RequestedTopic topic, int number)
        implements Comparable<RequestedPartition> {

    /// Orders by number, then names before ids, and then by name or id.
    @Override
    public int compareTo(RequestedPartition other) {
        if (number != other.number) {
            return Integer.compare(number, other.number);
        }
        return switch (topic) {
            case RequestedTopic.ByName(var name) ->
                    other.topic instanceof RequestedTopic.ByName(var otherName)
                            ? name.compareTo(otherName)
                            : -1;
            case RequestedTopic.ById(var id) ->
                    other.topic instanceof RequestedTopic.ById(var otherId)
                            ? id.compareTo(otherId)
                            : 1;
        };
    }
}
