// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.group.classic.core.ConsumerProtocolParser;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.broker.work.GrpcDecoderFuzzTarget;

import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;

import java.nio.ByteBuffer;

/// The Jazzer fuzz target for the code that decodes a Kafka request. A `RuntimeException` from the
/// parser is acceptable, because a node then just closes the connection. Timeouts, exceptions
/// thrown after parsing, and errors such as an exhausted heap or stack count as bugs.
public final class KafkaDecoderFuzzTarget {

    private static final int MAX_PARTS = 1 << 16;

    private KafkaDecoderFuzzTarget() {}

    /// Loads the classes before the first input, whose timeout would otherwise include the time for
    /// their instrumentation.
    public static void fuzzerInitialize() {
        var _ = ApiMessageType.values();
        GrpcDecoderFuzzTarget.fuzzerInitialize();
    }

    /// Decodes a request without its length prefix.
    public static void fuzzerTestOneInput(byte[] input) {
        var _ = decode(input);
    }

    /// Like [#fuzzerTestOneInput], but returns whether the request is well-formed.
    public static boolean decode(byte[] input) {
        ConsumerProtocolParser.topics(OpaqueBytes.of(input));
        ConsumerProtocolParser.partitions(OpaqueBytes.of(input));
        try {
            new OversizedProduceTrimmer(0).trim(input.clone(), input.length);
        } catch (IllegalArgumentException _) {
            // The request is malformed.
        }
        ApiMessage request;
        try {
            request = parse(ByteBuffer.wrap(input));
        } catch (RuntimeException _) {
            return false;
        }
        // A gateway copies requests.
        request.duplicate();
        if (request instanceof ProduceRequestData produce) {
            for (var topic : produce.topicData()) {
                for (var partition : topic.partitionData()) {
                    if (partition.records() instanceof MemoryRecords records) {
                        GrpcDecoderFuzzTarget.decodeBatch(records.buffer());
                    }
                }
            }
        }
        return true;
    }

    private static ApiMessage parse(ByteBuffer bytes) {
        var api = KafkaApi.find(bytes.getShort(0)).orElseThrow();
        short version = bytes.getShort(2);
        if (!api.supportsVersion(version)) {
            throw new IllegalArgumentException("unsupported version");
        }
        var reader = new BoundedRequestReader(bytes, MAX_PARTS);
        var _ = new RequestHeaderData(reader, api.requestHeaderVersion(version));
        var request = ApiMessageType.fromApiKey(api.key()).newRequest();
        request.read(reader, version);
        return request;
    }
}
