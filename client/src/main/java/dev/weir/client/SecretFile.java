// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Supplier;

/// Supplies the current contents of a UTF-8 file with a password or token, without a final line
/// break. Thread-safe.
final class SecretFile implements Supplier<String> {
    private static final int MAX_BYTES = 64 << 10;

    private final Path file;
    private volatile String last;

    /// @throws IllegalArgumentException if the file is unreadable or empty
    SecretFile(Path file) {
        this.file = file;
        last = read();
    }

    @Override
    public String get() {
        try {
            last = read();
        } catch (IllegalArgumentException ignored) {
            // A file is briefly missing or empty while it is replaced. If that lasts, the node
            // rejects the previous secret once it is no longer valid.
        }
        return last;
    }

    private String read() {
        try (var in = Files.newInputStream(file)) {
            var bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw invalid("it is larger than " + MAX_BYTES + " bytes");
            }
            var text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes));
            var secret = text.toString().replaceFirst("\\r?\\n\\z", "");
            if (secret.isEmpty()) {
                throw invalid("it is empty");
            }
            return secret;
        } catch (NoSuchFileException e) {
            throw invalid("it does not exist");
        } catch (AccessDeniedException e) {
            throw invalid(
                    "permission denied; make it readable for user "
                            + System.getProperty("user.name"));
        } catch (CharacterCodingException e) {
            throw invalid("it is not UTF-8 text");
        } catch (IOException e) {
            throw invalid(String.valueOf(e.getMessage()));
        }
    }

    private IllegalArgumentException invalid(String cause) {
        return new IllegalArgumentException("cannot read " + file + ": " + cause);
    }
}
