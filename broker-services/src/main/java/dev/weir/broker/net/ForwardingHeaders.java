// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.net;

import dev.weir.broker.security.Principal;

import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;

/// What a forwarded call carries beside the request: that it is forwarded, and for whom. Believed
/// on the internal listener only.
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

    /// Marks calls as forwarded for a principal.
    public static ClientInterceptor interceptor(Principal principal) {
        var headers = new Metadata();
        headers.put(FORWARDED, "1");
        headers.put(PRINCIPAL, principal.name().getBytes(StandardCharsets.UTF_8));
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    /// Marks calls that another door of this node makes for its caller.
    ///
    /// @param protocol its name
    /// @param host where the caller is: an address, not a name
    public static ClientInterceptor interceptor(Principal principal, String protocol, String host) {
        var headers = new Metadata();
        headers.put(FORWARDED, "1");
        headers.put(PRINCIPAL, principal.name().getBytes(StandardCharsets.UTF_8));
        headers.put(PROTOCOL, protocol);
        headers.put(HOST, host);
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    /// The door that a call within this node came by; `null` if it does not say.
    public static @Nullable String protocol(Metadata headers) {
        return headers.get(PROTOCOL);
    }

    /// Where the caller of that door is; `null` if it does not say.
    public static @Nullable String host(Metadata headers) {
        return headers.get(HOST);
    }

    /// For whom a call is forwarded; `null` if it is not.
    public static @Nullable Principal principal(Metadata headers) {
        var name = headers.get(PRINCIPAL);
        return headers.containsKey(FORWARDED) && name != null
                ? new Principal(new String(name, StandardCharsets.UTF_8))
                : null;
    }
}
