// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import dev.weir.client.tls.ReloadingTls;
import dev.weir.client.tls.TlsException;

import io.grpc.ChannelCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.InternalNettyChannelCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.AsciiString;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.Optional;

import javax.net.ssl.SSLException;

/// Creates the gRPC credentials for a client's TLS connections from a directory of certificate
/// files. Each new connection uses the current files, so certificates can be renewed without
/// restarting the client. Thread-safe.
public final class ReloadingChannelCredentials {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadingChannelCredentials.class);
    private static final AsciiString SCHEME = AsciiString.of("https");
    private static final int DEFAULT_PORT = 443;

    private final @Nullable ReloadingTls files;
    private SslContext context;
    private @Nullable String lastWarning;

    private ReloadingChannelCredentials(@Nullable ReloadingTls files) {
        this.files = files;
        context = newContext(files);
    }

    /// Reads the certificates, and returns credentials that any number of channels can share.
    ///
    /// @param directory see [TlsMaterial]; if empty, the JDK's certificate authorities are trusted
    ///   and no certificate is presented
    /// @throws TlsException if the files are invalid
    public static ChannelCredentials create(Optional<Path> directory) {
        var files = directory.map(path -> new ReloadingTls(path, material -> {})).orElse(null);
        return InternalNettyChannelCredentials.create(
                new ReloadingChannelCredentials(files).new Negotiator());
    }

    private synchronized SslContext currentContext() {
        try {
            // A new context has no sessions. A resumed session would keep the old certificate.
            if (files != null && files.reload()) {
                context = newContext(files);
            }
            lastWarning = null;
        } catch (TlsException e) {
            if (!String.valueOf(e.getMessage()).equals(lastWarning)) {
                lastWarning = e.getMessage();
                LOG.warn("Connecting with the previous certificates: {}", lastWarning);
            }
        }
        return context;
    }

    private static SslContext newContext(@Nullable ReloadingTls files) {
        var builder = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
        if (files != null) {
            builder.keyManager(files.keyManager()).trustManager(files.trustManager());
        }
        try {
            return builder.protocols("TLSv1.3", "TLSv1.2").build();
        } catch (SSLException e) {
            throw new TlsException("cannot initialize TLS: " + e.getMessage(), e);
        }
    }

    /// Delegates each connection to gRPC's TLS negotiator, which also verifies the host name.
    private final class Negotiator
            implements InternalProtocolNegotiator.ClientFactory,
                    InternalProtocolNegotiator.ProtocolNegotiator {
        @Override
        public InternalProtocolNegotiator.ProtocolNegotiator newNegotiator() {
            return this;
        }

        @Override
        public int getDefaultPort() {
            return DEFAULT_PORT;
        }

        @Override
        public AsciiString scheme() {
            return SCHEME;
        }

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
            // The nulls select the defaults: the host of the channel, and no override by a call.
            return InternalProtocolNegotiators.tls(currentContext(), null, null)
                    .newHandler(connection);
        }

        @Override
        public void close() {
            // The delegates hold no resources.
        }
    }
}
