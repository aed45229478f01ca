// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

class GzipMembersTest {

    @Test
    void readsDataAroundVeryManyEmptyMembers() throws IOException {
        var block = new ByteArrayOutputStream();
        block.writeBytes(member("first "));
        var empty = member("");
        for (int i = 0; i < 50_000; i++) {
            block.writeBytes(empty);
        }
        block.writeBytes(member("last"));
        block.writeBytes(empty);

        try (var in =
                Codecs.decompressing(Compression.GZIP, ByteBuffer.wrap(block.toByteArray()))) {
            assertThat(new String(in.readAllBytes(), UTF_8)).isEqualTo("first last");
        }
    }

    private static byte[] member(String text) {
        return Codecs.compress(Compression.GZIP, text.getBytes(UTF_8), 0, text.length());
    }
}
