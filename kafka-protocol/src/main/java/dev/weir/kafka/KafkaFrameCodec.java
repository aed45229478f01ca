// SPDX-License-Identifier: Apache-2.0
package dev.weir.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

import java.nio.ByteBuffer;
import java.util.List;

/// Requests and answers as bytes. Stateless.
///
/// What is written comes as buffers to be sent in their order, each released by who sends it. What
/// the message lent must stay as it is until then.
public final class KafkaFrameCodec {

    private KafkaFrameCodec() {}

    /// Writes an answer.
    ///
    /// @param version of the request
    /// @param correlationId the request's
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

    /// Writes a request.
    ///
    /// @param clientId as the node that is asked will name the client
    public static List<ByteBuf> encodeRequest(
            ByteBufAllocator allocator,
            KafkaApi api,
            short version,
            int correlationId,
            String clientId,
            ApiMessage body) {
        var header =
                new RequestHeaderData()
                        .setRequestApiKey(api.key())
                        .setRequestApiVersion(version)
                        .setCorrelationId(correlationId)
                        .setClientId(clientId);
        return KafkaFrameWriter.write(
                allocator, header, api.requestHeaderVersion(version), body, version);
    }

    /// Reads an answer, without its length.
    ///
    /// @param version of the request
    /// @param body filled
    /// @throws RuntimeException if the bytes are no such answer
    public static void decodeResponse(
            ByteBuffer bytes, KafkaApi api, short version, ApiMessage body) {
        var accessor = new ByteBufferAccessor(bytes);
        var _ = new ResponseHeaderData(accessor, api.responseHeaderVersion(version));
        body.read(accessor, version);
    }
}
