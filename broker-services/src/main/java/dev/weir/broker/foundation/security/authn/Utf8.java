// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/// Decodes user names and passwords as UTF-8. Malformed input is rejected, because replacing
/// invalid bytes would let different byte sequences yield the same name or password.
final class Utf8 {

    private Utf8() {}

    /// @throws IllegalArgumentException if the bytes are not UTF-8
    static String decode(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("the text is not UTF-8", e);
        }
    }
}
