// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.Credentials;
import dev.weir.client.LeaderRouting;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;

/// A path from clients to a cluster: one proxy, either with or without TLS to the nodes.
///
/// @param name the prefix of the route's topics, groups and transactional ids
/// @param stubAddress the plaintext listener that generated stubs and the examples use
/// @param clientAddress the listener that Weir's client uses
/// @param profile the directory with the `ca.crt` of `clientAddress`, or empty for plaintext
record ProxyRoute(String name, String stubAddress, String clientAddress, String profile) {

    static final String USER = "shop";
    static final String PASSWORD = "correct horse";

    /// Returns the name of one of this route's topics, groups or transactional ids.
    String qualify(String suffix) {
        return name + "-" + suffix;
    }

    ConnectionConfig connection() {
        var config = ConnectionConfig.of(clientAddress).withRouting(LeaderRouting.VIA_BOOTSTRAP);
        return profile.isEmpty()
                ? config
                : config.withTls(Path.of(profile))
                        .withCredentials(Credentials.password(USER, PASSWORD));
    }

    /// Returns a channel to the ingress of a route with TLS. Its calls carry the user's password.
    ManagedChannel newIngressChannel() throws IOException {
        var headers = new Metadata();
        var pair = (USER + ":" + PASSWORD).getBytes(StandardCharsets.UTF_8);
        headers.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                "Basic " + Base64.getEncoder().encodeToString(pair));
        var tls =
                TlsChannelCredentials.newBuilder()
                        .trustManager(Path.of(profile, "ca.crt").toFile());
        return Grpc.newChannelBuilder(clientAddress, tls.build())
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
    }

    /// Returns a command-line argument for [#parse].
    String toArgument() {
        return String.join(",", name, stubAddress, clientAddress, profile);
    }

    static ProxyRoute parse(String argument) {
        var parts = argument.split(",", 4);
        return new ProxyRoute(parts[0], parts[1], parts[2], parts[3]);
    }
}
