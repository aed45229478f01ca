// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static org.assertj.core.api.Assertions.assertThat;

import net.jpountz.lz4.LZ4FrameOutputStream;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/// Tests that a decompressor reports buffers that are far larger than its input.
class DecompressorMemoryTest {

    @Test
    void lz4ReportsTheBlockSizeOfEachFrame() throws IOException {
        var frame = new ByteArrayOutputStream();
        try (var out = new LZ4FrameOutputStream(frame, LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB)) {
            out.write(6);
        }
        try (var out = new LZ4FrameOutputStream(frame, LZ4FrameOutputStream.BLOCKSIZE.SIZE_4MB)) {
            out.write(7);
        }

        try (var in = Codecs.decompressing(Compression.LZ4, ByteBuffer.wrap(frame.toByteArray()))) {
            assertThat(in.read()).isEqualTo(6);
            assertThat(((Codecs.BufferingDecompressor) in).bufferBytes()).isEqualTo(128 << 10);
            assertThat(in.read()).isEqualTo(7);
            assertThat(((Codecs.BufferingDecompressor) in).bufferBytes()).isEqualTo(8 << 20);
        }
    }
}
