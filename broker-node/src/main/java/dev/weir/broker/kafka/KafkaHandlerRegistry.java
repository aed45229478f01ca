// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Readable;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// Maps Kafka API keys to their handlers. It is filled before the first connection is accepted and
/// only read afterwards.
public final class KafkaHandlerRegistry {

    private final Map<Short, Registration<?>> byKey = new HashMap<>();

    /// An API and its handler.
    ///
    /// @param isPipelined whether a request may start before earlier pipelined requests have
    ///   completed
    record Registration<Q extends ApiMessage>(
            KafkaApi api, Supplier<Q> newRequest, KafkaApiHandler<Q> handler, boolean isPipelined) {

        /// Parses the body of a request.
        ///
        /// @return an action that passes the request to the handler
        /// @throws RuntimeException if the body is malformed
        Runnable read(Readable bytes, KafkaCall call) {
            var request = newRequest.get();
            request.read(bytes, call.version());
            return () -> handler.handle(request, call);
        }
    }

    /// Registers the handler of an API whose requests run one at a time per connection.
    ///
    /// @param newRequest creates an empty request to parse into
    public <Q extends ApiMessage> KafkaHandlerRegistry register(
            KafkaApi api, Supplier<Q> newRequest, KafkaApiHandler<Q> handler) {
        return add(new Registration<>(api, newRequest, handler, false));
    }

    /// Registers the handler of an API of which several requests may be in flight per connection.
    public <Q extends ApiMessage> KafkaHandlerRegistry registerPipelined(
            KafkaApi api, Supplier<Q> newRequest, KafkaApiHandler<Q> handler) {
        return add(new Registration<>(api, newRequest, handler, true));
    }

    /// Replaces the registered handler of an API with one that is derived from it.
    @SuppressWarnings("unchecked") // The caller passes the request class that belongs to this API.
    public <Q extends ApiMessage> void wrap(
            KafkaApi api, UnaryOperator<KafkaApiHandler<Q>> wrapper) {
        var old = (Registration<Q>) find(api.key()).orElseThrow();
        byKey.put(
                api.key(),
                new Registration<>(
                        api, old.newRequest, wrapper.apply(old.handler), old.isPipelined));
    }

    private KafkaHandlerRegistry add(Registration<?> registration) {
        if (byKey.putIfAbsent(registration.api().key(), registration) != null) {
            throw new IllegalStateException(
                    "a handler is already registered for " + registration.api());
        }
        return this;
    }

    Optional<Registration<?>> find(short key) {
        return Optional.ofNullable(byKey.get(key));
    }

    /// Returns the registered APIs, ordered by key.
    Collection<KafkaApi> apis() {
        var sorted = new TreeMap<Short, KafkaApi>();
        byKey.forEach((key, registration) -> sorted.put(key, registration.api()));
        return sorted.values();
    }
}
