// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.kafka.protocol.KafkaFrameCodec;
import dev.weir.time.Clock;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.types.RawTaggedField;

import java.util.List;
import java.util.Optional;

/// Passes a Kafka client's identity to another node when this node acts as a proxy for the client's
/// requests (gateway mode). This node sends the identity ([ContextHeader]) as a tagged field in the
/// header of the ApiVersions request with which it opens the connection to the other node. Nodes
/// that run an older version ignore the field.
public final class ContextField {

    /// Far above the tags that Kafka assigns.
    private static final int TAG = 0x5745;

    private static final short VERSION = 3;

    private ContextField() {}

    /// Returns the frame of the request that carries `context`.
    public static List<ByteBuf> greeting(byte[] context) {
        var request =
                new ApiVersionsRequestData()
                        .setClientSoftwareName("weir")
                        .setClientSoftwareVersion("1");
        return KafkaFrameCodec.encodeRequest(
                ByteBufAllocator.DEFAULT,
                KafkaApi.API_VERSIONS,
                VERSION,
                0,
                "weir-gateway",
                request,
                new RawTaggedField(TAG, context));
    }

    /// Returns the context in a request header. It must be trusted only on the internal listener.
    ///
    /// @throws ApiException if the field is malformed or names a node
    static Optional<RequestContext> read(RequestHeaderData header) {
        return header.unknownTaggedFields().stream()
                .filter(field -> field.tag() == TAG)
                .findFirst()
                .map(
                        field ->
                                ContextHeader.decode(
                                        field.data(),
                                        RequestContext.Source.OTHER_NODE,
                                        Clock.SYSTEM.monotonicMs()))
                .map(ContextField::requireClient);
    }

    /// A gateway only ever acts for a client.
    private static RequestContext requireClient(RequestContext context) {
        if (context.principal() instanceof Principal.Node) {
            throw new ApiException(
                    ApiError.badField("context", "names a node instead of a client"));
        }
        return context;
    }
}
