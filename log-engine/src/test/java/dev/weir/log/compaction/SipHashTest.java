// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;

class SipHashTest {

    /// The hashes are from `openssl mac -macopt hexkey:000102030405060708090a0b0c0d0e0f SIPHASH`,
    /// for the bytes 128, 129 and so on.
    @ParameterizedTest
    @CsvSource({
        "0, A3817F04BA25A8E66DF67214C7550293",
        "1, 7862DC394A35BE41ACC862ED19B6887C",
        "7, 93174C77CB8BEC03CC9C27C48148B403",
        "8, AE9AF349C1C4A0D2CDEE34BEFF622B58",
        "15, E3CCFF37C4BF2950A1E92C19D2CC0FE6",
        "16, E2F960C744857044D244ACC8819BA63C",
        "63, 4102A8ECE559373583B536E57AB449A1"
    })
    void matchesOpenSsl(int lengthBytes, String expected) {
        var input = ByteBuffer.allocate(256);
        for (int i = 0; i < input.limit(); i++) {
            input.put(i, (byte) i);
        }
        var hash = new SipHash(0x0706050403020100L, 0x0f0e0d0c0b0a0908L);

        hash.hash(input, 128, lengthBytes);

        assertThat(
                        "%016X%016X"
                                .formatted(
                                        Long.reverseBytes(hash.first()),
                                        Long.reverseBytes(hash.second())))
                .isEqualTo(expected);
    }
}
