// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.function.Supplier;

/// A request for one node.
///
/// @param version of the client's request, which the answer has too
/// @param newResponse makes an empty answer
record NodeRequest(
        KafkaApi api,
        short version,
        ApiMessage request,
        Supplier<? extends ApiMessage> newResponse) {

    /// What came of it.
    sealed interface Reply {

        /// @param release run once the answer's bytes are not needed any more
        record Received(ApiMessage response, Runnable release) implements Reply {}

        /// No answer will come.
        ///
        /// @param isSent whether the node may have got the request
        record Lost(boolean isSent) implements Reply {}
    }
}
