// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that the client's receive buffer allocator lets Netty continue reading from a socket only
/// if the previous read was large or filled its buffer.
class BulkReceiveAllocatorTest {
    @ParameterizedTest
    @CsvSource({"4096, 1000, 1", "4096, 4096, 6", "65536, 32767, 1", "65536, 32768, 6"})
    @SuppressWarnings("deprecation") // Netty returns the deprecated Handle.
    void readsAgainOnlyAfterAFullBufferOrALargeRead(
            int bufferBytes, int readBytes, int expectedReads) {
        var handle = LargeHttp2Frames.receiveAllocator().newHandle();
        handle.reset(new EmbeddedChannel().config());

        int reads = 0;
        do {
            handle.attemptedBytesRead(bufferBytes);
            handle.lastBytesRead(readBytes);
            handle.incMessagesRead(1);
            reads++;
        } while (handle.continueReading());

        assertThat(reads).isEqualTo(expectedReads);
    }
}
