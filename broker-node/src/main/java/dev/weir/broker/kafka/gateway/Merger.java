// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.function.Function;

/// Builds the response to a Kafka request that was split among several nodes, by merging their
/// responses.
interface Merger<R> {

    /// Returns the merged response. The parts must not be used afterwards.
    ///
    /// @param empty a new response without entries
    R merge(R empty, List<R> parts);

    /// Returns the merger for a list of topics, each with a list of partitions. It lists each topic
    /// once, because some clients keep only the last entry of a topic.
    static <R, T, E> Merger<R> byTopic(
            Function<R, Collection<T>> topics,
            Function<T, String> key,
            Function<T, List<E>> partitions) {
        return (merged, parts) -> {
            var byKey = new HashMap<String, T>();
            for (var topic : entries(parts, topics)) {
                var first = byKey.putIfAbsent(key.apply(topic), topic);
                if (first == null) {
                    topics.apply(merged).add(topic);
                } else {
                    partitions.apply(first).addAll(partitions.apply(topic));
                }
            }
            return merged;
        };
    }

    /// Returns the merger for a list of groups.
    static <R, E> Merger<R> byGroup(Function<R, Collection<E>> groups) {
        return (merged, parts) -> {
            groups.apply(merged).addAll(entries(parts, groups));
            return merged;
        };
    }

    private static <R, E> List<E> entries(List<R> parts, Function<R, Collection<E>> list) {
        var all = new ArrayList<E>();
        for (var part : parts) {
            all.addAll(list.apply(part));
            // An element can be in only one collection of this type at a time.
            if (list.apply(part) instanceof ImplicitLinkedHashCollection<?> linked) {
                linked.removeIf(_ -> true);
            }
        }
        return all;
    }
}
