// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.memory.ListenerMemoryBudgets;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.http.HttpApplication;
import dev.weir.broker.http.HttpConnection;
import dev.weir.broker.http.HttpTransport;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.broker.service.schema.model.SchemaService;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Serves Confluent's schema registry REST API at the client port, so that an application needs
/// only a node's address as its `schema.registry.url`. Thread-safe.
///
/// Without TLS, HTTP/2 needs prior knowledge: a request with `Upgrade: h2c` is served over
/// HTTP/1.1.
///
/// Values of the parameter `format` other than `serialized` are ignored, as are Confluent's
/// parameter `fetchMaxId` and Karapace's `includeSubjects`. The console's session cookie is not
/// accepted as a credential.
public final class RestAdapter implements HttpApplication<HttpTransport> {

    /// The first segments of the API's paths. They include features that Weir lacks, because some
    /// clients probe for those and expect a 404 in JSON.
    private static final Pattern PATHS =
            Pattern.compile(
                    "/+(subjects|schemas|compatibility|config|mode|contexts"
                            + "|associations|catalog|dek-registry|exporters|v1)([/?]|$)");

    private final Dependencies dependencies;
    private final boolean hasConsole;

    /// The node components that the adapter uses.
    ///
    /// @param originCheck returns the reason to reject a request that a web page may have caused
    public record Dependencies(
            SchemaService service,
            SchemaResolver resolver,
            AuthenticationService authentication,
            Function<HttpHeaders, Optional<String>> originCheck,
            NodeReadiness state,
            ListenerMemoryBudgets memory,
            QuotaEnforcer quotas,
            RequestMeters meters) {}

    /// Creates the adapter.
    ///
    /// @param hasConsole whether the console serves the path `/` of HTTP/1 connections with TLS
    public RestAdapter(Dependencies dependencies, boolean hasConsole) {
        this.dependencies = dependencies;
        this.hasConsole = hasConsole;
    }

    @Override
    public boolean accepts(HttpTransport transport, HttpRequest request) {
        if (!request.uri().equals("/")) {
            return PATHS.matcher(request.uri()).lookingAt();
        }
        // Tools request the root to test the connection, but a browser is looking for the console.
        var userAgent = request.headers().get(HttpHeaderNames.USER_AGENT, "");
        if (userAgent.startsWith("Mozilla/")) {
            return false;
        }
        if (transport instanceof HttpConnection) {
            return !hasConsole || transport.session() == null;
        }
        // HAProxy's health check has no user agent, and expects gRPC's rejection.
        return !userAgent.isEmpty();
    }

    @Override
    public CompletableFuture<Boolean> serve(HttpTransport transport, HttpRequest request) {
        return new RestExchange(dependencies, transport, request).run();
    }
}
