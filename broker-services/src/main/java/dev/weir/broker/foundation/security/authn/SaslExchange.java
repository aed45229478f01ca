// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import java.util.concurrent.CompletableFuture;

/// The server's side of one SASL login (RFC 4422).
///
/// Not thread-safe: pass the next message only after the previous result has completed, and none
/// after [Step.Finished].
@FunctionalInterface
public interface SaslExchange {

    /// Processes a message of the client. Never blocks; the result completes on any thread.
    CompletableFuture<Step> evaluate(byte[] message);

    /// The server's reaction to a message.
    @SuppressWarnings("ArrayRecordComponent") // The bytes go to the client and are never compared.
    sealed interface Step {

        /// The client must respond to `message`.
        record Challenge(byte[] message) implements Step {}

        /// The exchange is over.
        ///
        /// @param message the last message for the client after a success; may be empty
        record Finished(LoginResult result, byte[] message) implements Step {

            Finished(LoginResult result) {
                this(result, new byte[0]);
            }
        }
    }
}
