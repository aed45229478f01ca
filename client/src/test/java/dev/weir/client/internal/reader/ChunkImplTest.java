// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;

/// Checks that `toString` of a chunk of batches is readable in a log message.
class ChunkImplTest {

    @Test
    void toStringShowsNoImplementationClass() {
        assertThat(new ChunkImpl(ByteBuffer.allocate(4), 1, 0))
                .hasToString("Chunk[batches=4 bytes, lastStableOffset=1, leaderEpoch=0]");
    }
}
