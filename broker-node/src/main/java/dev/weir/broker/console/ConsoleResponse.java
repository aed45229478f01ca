// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.net.StatusCodes;

import io.grpc.Status;

import java.io.IOException;

/// A fully buffered HTTP response of the console server.
///
/// @param status the HTTP status code
/// @param contentType the value of the `Content-Type` header
record ConsoleResponse(int status, String contentType, ByteString body) {

    private static final String JSON = "application/json";
    private static final int UNAUTHORIZED = 401;

    static ConsoleResponse json(String text) {
        return new ConsoleResponse(200, JSON, ByteString.copyFromUtf8(text));
    }

    static ConsoleResponse text(int status, String text) {
        return new ConsoleResponse(
                status, "text/plain; charset=utf-8", ByteString.copyFromUtf8(text + "\n"));
    }

    /// Returns an error response: `{"error":{"code":..,"reason":..,"message":..}}`.
    static ConsoleResponse of(ApiError error) {
        return error(StatusCodes.of(error.reason()), error.reason().name(), error.message());
    }

    /// Returns an error response.
    ///
    /// @param reason the name of the API's error reason; may be empty
    static ConsoleResponse error(Status.Code code, String reason, String message) {
        var error = new JsonObject();
        error.addProperty("code", code.name());
        error.addProperty("reason", reason);
        error.addProperty("message", message);
        var body = new JsonObject();
        body.add("error", error);
        return new ConsoleResponse(status(code), JSON, ByteString.copyFromUtf8(body.toString()));
    }

    /// Maps a gRPC status code to HTTP, as specified in `google/rpc/code.proto`.
    private static int status(Status.Code code) {
        return switch (code) {
            case OK -> 200;
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
            case UNAUTHENTICATED -> UNAUTHORIZED;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND -> 404;
            case ALREADY_EXISTS, ABORTED -> 409;
            case RESOURCE_EXHAUSTED -> 429;
            case CANCELLED -> 499;
            case UNIMPLEMENTED -> 501;
            case UNAVAILABLE -> 503;
            case DEADLINE_EXCEEDED -> 504;
            case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
        };
    }

    void send(HttpExchange exchange) throws IOException {
        exchange.getResponseHeaders().set("Content-Type", contentType);
        if (status == UNAUTHORIZED) {
            // A Basic challenge would make a browser open its own password dialog.
            var challenge =
                    OriginValidator.isBrowser(exchange.getRequestHeaders())
                            ? "Bearer realm=\"weir\""
                            : "Basic realm=\"weir\", charset=\"UTF-8\", Bearer realm=\"weir\"";
            exchange.getResponseHeaders().set("WWW-Authenticate", challenge);
        }
        boolean hasBody = !exchange.getRequestMethod().equals("HEAD") && !body.isEmpty();
        exchange.sendResponseHeaders(status, hasBody ? body.size() : -1);
        if (hasBody) {
            body.writeTo(exchange.getResponseBody());
        }
    }
}
