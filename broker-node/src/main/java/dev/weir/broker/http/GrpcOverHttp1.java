// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.ApiErrorMapper;

import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;

import java.util.Base64;
import java.util.regex.Pattern;

/// Recognizes a gRPC call that a proxy has forwarded over HTTP/1, and builds its error response.
///
/// Most gRPC clients show only the status code of an HTTP error. The response therefore has status
/// 200, the gRPC status in its headers, and no body. A proxy converts it to a single HTTP/2 frame,
/// which gRPC calls a Trailers-Only response, so that the client can show the remedy.
final class GrpcOverHttp1 {
    private static final String CONTENT_TYPE = "application/grpc";
    private static final Pattern CONTENT_TYPES =
            Pattern.compile("(?i)" + CONTENT_TYPE + "([+;].*)?");

    /// Contains no character that `grpc-message` would have to encode.
    private static final String MESSAGE =
            "the gRPC call reached the node over HTTP/1: configure the proxy to connect to the"
                + " client port with HTTP/2 (h2c without TLS); if it offers both versions over TLS,"
                + " set client.tls.prefer.http2=true on the node";

    private GrpcOverHttp1() {}

    static boolean matches(HttpRequest request) {
        return CONTENT_TYPES
                .matcher(request.headers().get(HttpHeaderNames.CONTENT_TYPE, ""))
                .matches();
    }

    /// Returns the error, as the last response of a connection.
    static FullHttpResponse rejection() {
        var error = ApiError.of(ErrorReason.HTTP2_REQUIRED, MESSAGE);
        var status = ApiErrorMapper.toStatus(error);
        var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, CONTENT_TYPE)
                .setInt("grpc-status", status.getCode())
                .set("grpc-message", status.getMessage())
                .set(
                        "grpc-status-details-bin",
                        Base64.getEncoder().withoutPadding().encodeToString(status.toByteArray()))
                .set(ApiErrorMapper.REASON.name(), error.reason().name());
        HttpUtil.setContentLength(response, 0);
        HttpUtil.setKeepAlive(response, false);
        return response;
    }
}
