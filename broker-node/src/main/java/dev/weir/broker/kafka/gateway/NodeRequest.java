// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.function.Supplier;

/// A Kafka request that the gateway sends to one node on behalf of a client.
///
/// @param version the API version of the client's request, also used for the response
/// @param newResponse creates an empty response to decode into
record NodeRequest(
        KafkaApi api,
        short version,
        ApiMessage request,
        Supplier<? extends ApiMessage> newResponse) {

    /// The outcome of a forwarded request.
    sealed interface Reply {

        /// The node responded.
        ///
        /// @param release must be run when the response's bytes are no longer needed
        record Received(ApiMessage response, Runnable release) implements Reply {}

        /// The request failed and no response will arrive.
        ///
        /// @param isSent whether the node may have received the request
        record Lost(boolean isSent) implements Reply {}
    }
}
