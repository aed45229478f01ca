// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.common.protocol.ApiMessage;

/// Handles the requests of one Kafka API.
///
/// Called on the connection's event loop, so it must not block. It may respond from any thread.
///
/// @param <Q> the request type
@FunctionalInterface
public interface KafkaApiHandler<Q extends ApiMessage> {

    /// Handles a request and responds exactly once, now or later. An exception closes the
    /// connection, so any failure that has a Kafka error code must be returned in the response
    /// instead.
    void handle(Q request, KafkaCall call);
}
