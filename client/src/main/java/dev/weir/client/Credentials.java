// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// A password or token that a client sends with every call, in the `authorization` header. It is
/// sent only over TLS, and appears in no exception and in no `toString`. Thread-safe.
public final class Credentials {
    /// The syntax of a bearer token (RFC 6750, section 2.1).
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/-]+=*");

    private final String description;
    private final Supplier<String> header;

    private Credentials(String description, Supplier<String> header) {
        this.description = description;
        this.header = header;
    }

    /// Returns a user name and password, which are sent in UTF-8 (HTTP Basic, RFC 7617).
    ///
    /// @throws IllegalArgumentException if either is empty, or the name contains `:`
    public static Credentials password(String user, String password) {
        if (password.isEmpty()) {
            throw new IllegalArgumentException("the password of user " + user + " is empty");
        }
        return basic(user, () -> password);
    }

    /// Like [#password], but reads the password from a UTF-8 file for every call, so that it can be
    /// changed while the client runs. A final line break is not part of the password.
    ///
    /// @throws IllegalArgumentException if the name is invalid, or the file is unreadable or empty
    public static Credentials passwordFile(String user, Path file) {
        return basic(user, new SecretFile(file));
    }

    /// Returns a bearer token (RFC 6750) that `token` supplies.
    ///
    /// @param token called for every call and stream, concurrently, on threads that may block. It
    ///   should cache its token and renew it before it expires. If it throws, the call is retried.
    public static Credentials token(Supplier<String> token) {
        return new Credentials("token", () -> "Bearer " + checkedToken(token.get(), "the token"));
    }

    /// Returns a bearer token that is read from a file for every call, such as a Kubernetes service
    /// account token.
    ///
    /// @throws IllegalArgumentException if the file is unreadable or does not contain a token
    public static Credentials tokenFile(Path file) {
        var contents = new SecretFile(file);
        Supplier<String> header =
                () -> "Bearer " + checkedToken(contents.get(), "the token in " + file);
        var unused = header.get();
        return new Credentials("token in " + file, header);
    }

    /// Returns the current value of the `authorization` header, which contains the secret. May
    /// block, because it reads the file or calls the token supplier.
    ///
    /// @throws IllegalArgumentException if the token is malformed
    public String header() {
        return header.get();
    }

    /// Omits the secret.
    @Override
    public String toString() {
        return "Credentials[" + description + "]";
    }

    private static Credentials basic(String user, Supplier<String> password) {
        if (user.isEmpty() || user.contains(":")) {
            // The name is not quoted, because it may be NAME:PASSWORD.
            throw new IllegalArgumentException("a user name must not be empty or contain ':'");
        }
        return new Credentials(
                "password of " + user,
                () -> {
                    var pair = user + ":" + password.get();
                    return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8));
                });
    }

    private static String checkedToken(String text, String source) {
        var token = text.strip();
        if (!TOKEN.matcher(token).matches()) {
            throw new IllegalArgumentException(
                    source + " is malformed: expected one JWT, without quotes or a prefix");
        }
        return token;
    }

    /// Supplies the current contents of a UTF-8 file with a password or token, without a final line
    /// break. Thread-safe.
    private static final class SecretFile implements Supplier<String> {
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
}
