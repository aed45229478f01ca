// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.net;

import dev.weir.broker.security.Principal;

import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;

/// The gRPC headers that mark a call as forwarded and identify the original client. They are
/// trusted only on the internal listener.
public final class ForwardingHeaders {

    private static final Metadata.Key<String> FORWARDED =
            Metadata.Key.of("weir-forwarded", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<byte[]> PRINCIPAL =
            Metadata.Key.of("weir-principal-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private static final Metadata.Key<String> PROTOCOL =
            Metadata.Key.of("weir-door", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> HOST =
            Metadata.Key.of("weir-host", Metadata.ASCII_STRING_MARSHALLER);

    private ForwardingHeaders() {}

    /// Returns an interceptor that marks calls as forwarded on behalf of `principal`.
    public static ClientInterceptor interceptor(Principal principal) {
        var headers = new Metadata();
        headers.put(FORWARDED, "1");
        headers.put(PRINCIPAL, principal.name().getBytes(StandardCharsets.UTF_8));
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    /// Returns an interceptor for calls that another protocol adapter on this node makes on behalf
    /// of its client.
    ///
    /// @param protocol the name of the adapter's protocol
    /// @param host the client's IP address, not a host name
    public static ClientInterceptor interceptor(Principal principal, String protocol, String host) {
        var headers = new Metadata();
        headers.put(FORWARDED, "1");
        headers.put(PRINCIPAL, principal.name().getBytes(StandardCharsets.UTF_8));
        headers.put(PROTOCOL, protocol);
        headers.put(HOST, host);
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    /// Returns the protocol through which an in-process call arrived, or null if the header is
    /// absent.
    public static @Nullable String protocol(Metadata headers) {
        return headers.get(PROTOCOL);
    }

    /// Returns the address of the original client, or null if the header is absent.
    public static @Nullable String host(Metadata headers) {
        return headers.get(HOST);
    }

    /// Returns the principal on whose behalf a call was forwarded, or null if it was not forwarded.
    public static @Nullable Principal principal(Metadata headers) {
        var name = headers.get(PRINCIPAL);
        return headers.containsKey(FORWARDED) && name != null
                ? new Principal(new String(name, StandardCharsets.UTF_8))
                : null;
    }
}
