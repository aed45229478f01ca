// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/// Passes `SaslHandshake` and `SaslAuthenticate` to the connection's [ConnectionLogin]. A listener
/// without authentication responds with `ILLEGAL_SASL_STATE`, as Kafka's does.
final class SaslHandlers {

    private SaslHandlers() {}

    /// The lambdas do not name the message classes in their types, so those are loaded only when
    /// used.
    static void register(KafkaHandlerRegistry handlers, boolean isEnabled) {
        handlers.<ApiMessage>register(
                KafkaApi.SASL_HANDSHAKE,
                () -> new SaslHandshakeRequestData(),
                (request, call) -> {
                    if (isEnabled) {
                        login(call).handshake((SaslHandshakeRequestData) request, call);
                    } else {
                        call.respond(
                                new SaslHandshakeResponseData()
                                        .setErrorCode(Errors.ILLEGAL_SASL_STATE.code()));
                    }
                });
        handlers.<ApiMessage>register(
                KafkaApi.SASL_AUTHENTICATE,
                () -> new SaslAuthenticateRequestData(),
                (request, call) -> {
                    if (isEnabled) {
                        login(call).authenticate((SaslAuthenticateRequestData) request, call);
                    } else {
                        call.respond(
                                new SaslAuthenticateResponseData()
                                        .setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
                                        .setErrorMessage(
                                                "SASL is not enabled, because tls.dir is not set"));
                    }
                });
    }

    private static ConnectionLogin login(KafkaCall call) {
        return call.connectionAttribute(
                ConnectionLogin.class,
                () -> {
                    throw new IllegalStateException("the connection has no login");
                });
    }
}
