// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.net.ProtocolDetector;
import dev.weir.kafka.KafkaApi;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;

import org.apache.kafka.common.message.ApiVersionsRequestData;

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

    /// Creates an adapter.
    ///
    /// @param handlers the handlers of all APIs except ApiVersions, which is added here
    public KafkaAdapter(
            KafkaListenerContext context,
            KafkaHandlerRegistry handlers,
            OpenStreamRegistry streams) {
        this.context = context;
        this.handlers = handlers;
        this.streams = streams;
        this.handlers.register(
                KafkaApi.API_VERSIONS,
                ApiVersionsRequestData::new,
                new ApiVersionsHandler(this.handlers));
        this.handlers.apis().forEach(api -> context.metrics().kafkaRequests(api.name(), 0));
    }

    @Override
    public boolean matches(int firstBytes) {
        return firstBytes >= 0 && firstBytes < REQUEST_LENGTH_LIMIT;
    }

    @Override
    public ChannelHandler handler(Channel connection) {
        return new KafkaConnection(context, handlers, streams, connection.remoteAddress());
    }
}
