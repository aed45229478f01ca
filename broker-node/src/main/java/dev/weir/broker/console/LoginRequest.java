// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.authn.AuthenticationService;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/// The body of `POST /login`: `{"user":..,"password":..}`, `{"token":..}` or
/// `{"certificate":true}`.
sealed interface LoginRequest {

    int MAX_BYTES = AuthenticationService.MAX_TOKEN_BYTES + 1_024;

    /// A login with the certificate of the connection.
    record Certificate() implements LoginRequest {}

    /// A login with a user name and password.
    record Password(String user, String password) implements LoginRequest {
        @Override
        public String toString() {
            return "Password[hidden]";
        }
    }

    /// A login with a JWT.
    record Token(String token) implements LoginRequest {
        @Override
        public String toString() {
            return "Token[hidden]";
        }
    }

    /// Reads a request.
    ///
    /// @throws ApiException `INVALID_REQUEST`, with a message that quotes nothing from the body
    static LoginRequest read(InputStream body) throws IOException {
        var json = parse(body.readNBytes(MAX_BYTES + 1));
        var user = text(json, "user");
        var password = text(json, "password");
        var token = text(json, "token");
        if (json.size() == 2 && user != null && password != null) {
            return new Password(user, password);
        } else if (json.size() == 1 && token != null) {
            return new Token(token.strip());
        } else if (json.size() == 1 && new JsonPrimitive(true).equals(json.get("certificate"))) {
            return new Certificate();
        }
        throw new ApiException(
                ApiError.badField(
                        "request",
                        "must be a JSON object of at most "
                                + MAX_BYTES
                                + " bytes with either user and password, or token, or"
                                + " certificate"));
    }

    /// Returns an empty object if the body is not a JSON object within the size limit.
    private static JsonObject parse(byte[] body) {
        try {
            return body.length <= MAX_BYTES
                            && JsonParser.parseString(new String(body, StandardCharsets.UTF_8))
                                    instanceof JsonObject json
                    ? json
                    : new JsonObject();
        } catch (JsonParseException _) {
            return new JsonObject();
        }
    }

    private static @Nullable String text(JsonObject json, String field) {
        return json.get(field) instanceof JsonPrimitive value && value.isString()
                ? value.getAsString()
                : null;
    }
}
