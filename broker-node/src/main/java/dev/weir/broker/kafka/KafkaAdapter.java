// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.common.Endpoint;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.jspecify.annotations.Nullable;

/// Serves the Kafka protocol on the same port as gRPC. It recognizes a Kafka connection by its
/// first four bytes and creates the Netty handler for it.
///
/// Thread-safe.
public final class KafkaAdapter implements ProtocolDetector.AlternateProtocol {

    /// Kafka's length prefix is always below this. The first bytes of other protocols are above it:
    /// "PRI " for HTTP/2, "GET " for HTTP/1, and the TLS record header.
    private static final int REQUEST_LENGTH_LIMIT = 1 << 28;

    private final KafkaListenerContext context;
    private final KafkaHandlerRegistry handlers;
    private final OpenStreamRegistry streams;
    private final ConnectionLogin.@Nullable Shared logins;

    /// Creates an adapter.
    ///
    /// @param handlers the handlers of all APIs except ApiVersions and SASL, which are added here
    /// @param advertised the address at which clients reach this node
    public KafkaAdapter(
            KafkaListenerContext context,
            KafkaHandlerRegistry handlers,
            KafkaClusterView node,
            OpenStreamRegistry streams,
            Endpoint advertised) {
        this.context = context;
        this.handlers = handlers;
        this.streams = streams;
        var authentication = context.authentication();
        this.logins =
                authentication.isEnabled()
                        ? new ConnectionLogin.Shared(authentication, advertised)
                        : null;
        SaslHandlers.register(handlers, authentication.isEnabled());
        this.handlers.register(
                KafkaApi.API_VERSIONS,
                ApiVersionsRequestData::new,
                new ApiVersionsHandler(this.handlers, node));
        ConnectionThrottle.wrapHandlers(this.handlers);
        this.handlers.apis().forEach(api -> context.metrics().kafkaRequests(api.name(), 0));
    }

    @Override
    public boolean matches(int firstBytes) {
        return firstBytes >= 0 && firstBytes < REQUEST_LENGTH_LIMIT;
    }

    @Override
    public ChannelHandler handler(Channel connection) {
        return new KafkaConnection(
                context, handlers, streams, logins, ClientAddress.of(connection));
    }
}
