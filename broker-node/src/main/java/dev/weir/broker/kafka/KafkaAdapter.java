// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.net.ProtocolDetector;
import dev.weir.kafka.KafkaApi;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;

import org.apache.kafka.common.message.ApiVersionsRequestData;

/// Serves Kafka's clients at the port that gRPC has.
///
/// **Threading:** any thread.
public final class KafkaAdapter implements ProtocolDetector.AlternateProtocol {

    /// A request's length never reaches this, and whatever else speaks first is far above: "PRI "
    /// of HTTP/2, "GET " of its ancestor, and TLS.
    private static final int REQUEST_LENGTH_LIMIT = 1 << 28;

    private final KafkaListenerContext context;
    private final KafkaHandlerRegistry handlers;
    private final OpenStreamRegistry streams;

    /// @param handlers of all requests but `ApiVersionsHandler`
    public KafkaAdapter(
            KafkaListenerContext context,
            KafkaHandlerRegistry handlers,
            OpenStreamRegistry streams) {
        this.context = context;
        this.handlers = handlers.withOverrides(new KafkaHandlerRegistry());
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
