// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.RawTaggedField;

import java.nio.ByteBuffer;
import java.util.List;

/// Encodes Kafka requests and responses as length-prefixed frames, and decodes responses.
/// Stateless.
///
/// A frame is returned as a list of buffers, which the caller must send in order and release. They
/// may reference the message's own buffers, which must not be modified until then.
public final class KafkaFrameCodec {

    private KafkaFrameCodec() {}

    /// Encodes a response.
    ///
    /// @param version the version of the request
    /// @param correlationId the correlation ID of the request
    public static List<ByteBuf> encodeResponse(
            ByteBufAllocator allocator,
            KafkaApi api,
            short version,
            int correlationId,
            ApiMessage body) {
        return KafkaFrameWriter.write(
                allocator,
                new ResponseHeaderData().setCorrelationId(correlationId),
                api.responseHeaderVersion(version),
                body,
                version);
    }

    /// Encodes a request.
    ///
    /// @param clientId the client ID for the request header
    /// @param headerFields the tagged fields of the header, for a flexible version only
    public static List<ByteBuf> encodeRequest(
            ByteBufAllocator allocator,
            KafkaApi api,
            short version,
            int correlationId,
            String clientId,
            ApiMessage body,
            RawTaggedField... headerFields) {
        var header =
                new RequestHeaderData()
                        .setRequestApiKey(api.key())
                        .setRequestApiVersion(version)
                        .setCorrelationId(correlationId)
                        .setClientId(clientId);
        header.unknownTaggedFields().addAll(List.of(headerFields));
        return KafkaFrameWriter.write(
                allocator, header, api.requestHeaderVersion(version), body, version);
    }

    /// Decodes a response frame without its length prefix.
    ///
    /// @param version the version of the request
    /// @param body the empty message to read into
    /// @throws RuntimeException if the bytes are not a valid response of this type and version
    public static void decodeResponse(
            ByteBuffer bytes, KafkaApi api, short version, ApiMessage body) {
        var accessor = new ByteBufferAccessor(bytes);
        var _ = new ResponseHeaderData(accessor, api.responseHeaderVersion(version));
        body.read(accessor, version);
    }
}
