// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.common.protocol.ApiMessage;

/// Answers one kind of request.
///
/// **Threading:** called by the connection's event loop, which must not be held up; may answer from
/// any thread.
///
/// @param <Q> the request's class
@FunctionalInterface
public interface KafkaApiHandler<Q extends ApiMessage> {

    /// Answers a request, now or later, once. What it throws ends the connection, so whatever has
    /// an error code of its own is answered with that.
    void handle(Q request, KafkaCall call);
}
