// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/// One request whose authorization [AuthorizationTableTest] checks.
///
/// @param api the full name of a gRPC method, or the name of a `KafkaApi`
/// @param request builds the request, or the first messages of a stream, for a given topic and
///   group
/// @param version the version of a Kafka request
/// @param until the text to wait for in a stream's responses; if empty, only one response is read
record Row(
        String api,
        Function<Subject, List<?>> request,
        int version,
        String until,
        Set<Trait> traits) {

    /// The properties of a row that select additional checks.
    enum Trait {
        /// The response shows the denied topic to an administrator without being asked for it.
        LISTS_TOPICS,
        /// A node passes the request on to the leader or coordinator.
        ROUTED,
        /// The request deletes its topic, so it needs a topic of its own.
        DELETES_TOPIC,
        /// The response is also empty for a permitted topic, so there is no control request.
        EMPTY_FOR_PERMITTED_TOPIC,
        /// Only the internal listener serves the method.
        INTERNAL
    }

    /// The topic and the new group that a request may refer to.
    record Subject(String topic, UUID topicId, String group) {}

    Row with(Trait... more) {
        var all = new HashSet<>(traits);
        all.addAll(List.of(more));
        return new Row(api, request, version, until, all);
    }

    Row until(String text) {
        return new Row(api, request, version, text, traits);
    }

    Row version(int other) {
        return new Row(api, request, other, until, traits);
    }

    boolean is(Trait trait) {
        return traits.contains(trait);
    }

    boolean isGrpc() {
        return api.contains("/");
    }
}
