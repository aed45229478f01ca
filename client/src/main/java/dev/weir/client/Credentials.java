// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static java.nio.charset.StandardCharsets.UTF_8;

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

    /// Returns the current value of the `authorization` header. May block.
    String header() {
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
}
