// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.limits.MemoryBudget;

import io.netty.buffer.Unpooled;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.Random;

/// Tests that a [RequestFrame] grows with the bytes that arrive, and the measurement of their rate.
class RequestFrameTest {

    @ParameterizedTest
    @CsvSource({"8, 1", "257, 1", "5000, 1", "1048576, 16384", "9000001, 262144", "70000, 70000"})
    void arrayIsProportionalToTheBytesThatHaveArrived(int sizeBytes, int readBytes) {
        var content = new byte[sizeBytes];
        new Random(1).nextBytes(content);
        var wire = Unpooled.wrappedBuffer(content);
        var frame = frame(wire.readShort(), sizeBytes);

        while (wire.isReadable()) {
            var read = wire.readSlice(Math.min(readBytes, wire.readableBytes()));
            while (read.isReadable()) {
                int arrayBytes = frame.arrayBytesFor(read);
                frame.append(read);

                assertThat(frame.buffer().capacity()).isEqualTo(arrayBytes);
                assertThat(arrayBytes).isLessThanOrEqualTo(Math.max(256, 8 * wire.readerIndex()));
            }
        }

        assertThat(frame.isComplete()).isTrue();
        assertThat(frame.buffer()).isEqualTo(ByteBuffer.wrap(content));
    }

    @Test
    void requestThatStallsAfterAFastStartIsTooSlow() {
        var frame = frame((short) 0, 8 << 20);
        frame.append(Unpooled.wrappedBuffer(new byte[7 << 20]));

        assertThat(ConnectionTimeouts.isAhead(frame, 10_000)).isTrue();
        frame.startWaiting(10_000);

        assertThat(ConnectionTimeouts.isAhead(frame, 20_000)).isFalse();
        assertThat(ConnectionTimeouts.isTooSlow(frame, 20_000)).isFalse();
        assertThat(ConnectionTimeouts.isTooSlow(frame, 30_000)).isTrue();
    }

    private static RequestFrame frame(short apiKey, int sizeBytes) {
        var memory = new RequestMemoryTracker(new MemoryBudget(1), 0);
        return new RequestFrame(apiKey, sizeBytes, sizeBytes, memory, 0);
    }
}
