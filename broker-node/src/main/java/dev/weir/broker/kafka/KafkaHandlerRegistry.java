// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Readable;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/// Which request is answered by whom. Filled before the first connection, then only read.
public final class KafkaHandlerRegistry {

    private final Map<Short, Registration<?>> byKey = new HashMap<>();

    /// A kind of request with its handler.
    ///
    /// @param isPipelined whether the next request is begun before this one is answered
    record Registration<Q extends ApiMessage>(
            KafkaApi api, Supplier<Q> newRequest, KafkaApiHandler<Q> handler, boolean isPipelined) {

        /// Reads a request.
        ///
        /// @return hands it over
        /// @throws RuntimeException if the bytes are no such request
        Runnable read(Readable bytes, KafkaCall call) {
            var request = newRequest.get();
            request.read(bytes, call.version());
            return () -> handler.handle(request, call);
        }

        @SuppressWarnings("unchecked") // Of the class that belongs to the key.
        void handle(ApiMessage request, KafkaCall call) {
            handler.handle((Q) request, call);
        }
    }

    /// Serves a kind of request.
    ///
    /// @param newRequest makes an empty one
    public <Q extends ApiMessage> KafkaHandlerRegistry register(
            KafkaApi api, Supplier<Q> newRequest, KafkaApiHandler<Q> handler) {
        return add(new Registration<>(api, newRequest, handler, false));
    }

    /// Serves a kind of request of which many may be open at a time.
    public <Q extends ApiMessage> KafkaHandlerRegistry registerPipelined(
            KafkaApi api, Supplier<Q> newRequest, KafkaApiHandler<Q> handler) {
        return add(new Registration<>(api, newRequest, handler, true));
    }

    /// The same requests, with others for some of them.
    public KafkaHandlerRegistry withOverrides(KafkaHandlerRegistry overrides) {
        var all = new KafkaHandlerRegistry();
        all.byKey.putAll(byKey);
        all.byKey.putAll(overrides.byKey);
        return all;
    }

    /// Has a request answered that was not read from a connection.
    ///
    /// @throws IllegalArgumentException if nobody answers these
    public void handle(KafkaApi api, ApiMessage request, KafkaCall call) {
        find(api.key())
                .orElseThrow(() -> new IllegalArgumentException(api + " is not served"))
                .handle(request, call);
    }

    private KafkaHandlerRegistry add(Registration<?> registration) {
        if (byKey.putIfAbsent(registration.api().key(), registration) != null) {
            throw new IllegalStateException(registration.api() + " is served twice");
        }
        return this;
    }

    Optional<Registration<?>> find(short key) {
        return Optional.ofNullable(byKey.get(key));
    }

    /// All that is served, by number.
    Collection<KafkaApi> apis() {
        var sorted = new TreeMap<Short, KafkaApi>();
        byKey.forEach((key, registration) -> sorted.put(key, registration.api()));
        return sorted.values();
    }
}
