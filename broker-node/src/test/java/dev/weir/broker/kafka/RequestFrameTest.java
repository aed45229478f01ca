// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.ArrivalMonitor;
import dev.weir.common.limits.ResourceOwner;

import io.netty.buffer.Unpooled;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Random;

/// Tests [RequestFrame], the buffer for a partly received Kafka request. Its size must be
/// proportional to the bytes received so far, and a request that arrives too slowly must be
/// detected.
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
        var charge = new RequestFrameCharge(new MemoryBudget(1), 8 << 20, false);
        frame.append(Unpooled.wrappedBuffer(new byte[7 << 20]));

        for (long ms = 0; ms <= 15_000; ms += ArrivalMonitor.CHECK_INTERVAL_MS) {
            assertThat(charge.checkArrival(frame.receivedBytes(), null)).isFalse();
        }
        assertThat(charge.checkArrival(frame.receivedBytes(), null)).isTrue();
    }

    @Test
    void slowRequestsLeaveTheirShareToTheOwnersOtherClients() {
        var produce = new MemoryBudget(1 << 20).forOwner(ResourceOwner.user("alice"));
        var slow = new MemoryBudget(100 << 20).forOwner(ResourceOwner.user("alice"));
        var charges = new ArrayList<RequestFrameCharge>();

        for (int i = 0; i < 200; i++) {
            var charge = new RequestFrameCharge(produce, 300_000, false);
            assertThat(charge.tryGrowTo(300_000)).isTrue();
            assertThat(charge.checkArrival(40_000, slow)).isFalse();
            assertThat(charge.checkArrival(80_000, slow)).isFalse();
            charges.add(charge);
        }

        assertThat(produce.usedBytes()).isZero();
        assertThat(slow.usedBytes()).isEqualTo(200 * 300_000);
        charges.forEach(charge -> charge.memory().releaseAll());
        assertThat(slow.usedBytes()).isZero();
    }

    private static RequestFrame frame(short apiKey, int sizeBytes) {
        var memory = new RequestMemoryTracker(new MemoryBudget(1), 0);
        return new RequestFrame(apiKey, sizeBytes, sizeBytes, memory);
    }
}
