// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;

/// Checks the `Content-Type` of a request, and selects that of its response. All types of the API
/// stand for the same JSON.
final class MediaTypes {

    static final String DEFAULT = "application/vnd.schemaregistry.v1+json";

    private static final Set<String> JSON_TYPES =
            Set.of(DEFAULT, "application/vnd.schemaregistry+json", "application/json");

    private MediaTypes() {}

    /// Returns the first type in the request's `Accept` header that the API has.
    ///
    /// @throws RestException if there is none
    static String ofResponse(HttpRequest request) {
        var accepted = String.join(",", request.headers().getAll(HttpHeaderNames.ACCEPT));
        for (var range : accepted.split(",", -1)) {
            var type = withoutParameters(range);
            if (JSON_TYPES.contains(type)) {
                return type;
            } else if (type.isEmpty() || type.startsWith("*") || type.equals("application/*")) {
                return DEFAULT;
            }
        }
        throw new RestException(406, "The Accept header must allow application/json or " + DEFAULT);
    }

    /// Returns the encoding of a request's body.
    ///
    /// @throws RestException if the body is declared to be something other than JSON
    static Charset charsetOf(HttpRequest request) {
        var type = withoutParameters(request.headers().get(HttpHeaderNames.CONTENT_TYPE, DEFAULT));
        if (!JSON_TYPES.contains(type) && !type.equals("application/octet-stream")) {
            throw new RestException(415, "Content-Type must be application/json or " + DEFAULT);
        }
        return HttpUtil.getCharset(request, StandardCharsets.UTF_8);
    }

    private static String withoutParameters(String type) {
        return type.replace(',', ';').split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
    }
}
