// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/// Computes the serialized size of a Kafka message as a `long`. [Message#size] returns an `int`,
/// which overflows for a response that repeats a long string many times.
final class SerializedSize extends MessageSizeAccumulator {

    private long totalBytes;

    private SerializedSize() {}

    /// Returns the size of a message without records, in bytes.
    static long of(Message message, short version) {
        var size = new SerializedSize();
        message.addSize(size, new ObjectSerializationCache(), version);
        return size.totalBytes;
    }

    @Override
    public void addBytes(int bytes) {
        totalBytes += bytes;
    }

    @Override
    public void addZeroCopyBytes(int bytes) {
        totalBytes += bytes;
    }
}
