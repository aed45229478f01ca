// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBufAllocator;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ApplicationProtocolConfig;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.IdentityCipherSuiteFilter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.JdkSslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;

import java.util.List;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;

/// The Netty `SslContext` for outgoing connections to the Raft port of a metadata quorum voter. It
/// uses the JDK's TLS implementation instead of the BoringSSL that is bundled with Apache Ratis,
/// the Raft library. Each connection gets its own JDK `SSLContext`, which can check that the peer
/// is the expected node. Thread-safe.
final class VoterSslContext extends SslContext {
    private static final ApplicationProtocolConfig HTTP2 =
            new ApplicationProtocolConfig(
                    ApplicationProtocolConfig.Protocol.ALPN,
                    ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                    ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                    "h2");

    private final QuorumTls tls;
    private final BiFunction<String, Integer, IntPredicate> expectedAt;

    /// Provides the properties that all connections have in common.
    private final JdkSslContext template;

    private VoterSslContext(QuorumTls tls, BiFunction<String, Integer, IntPredicate> expectedAt) {
        this.tls = tls;
        this.expectedAt = expectedAt;
        template = newContext(_ -> false);
    }

    /// Makes a channel accept any node.
    static void install(NettyChannelBuilder builder, QuorumTls tls) {
        builder.useTransportSecurity().sslContext(new VoterSslContext(tls, (_, _) -> _ -> true));
    }

    /// Makes the connections of Ratis accept only the voter that it means to call.
    static void install(GrpcServicesImpl.Builder builder, QuorumTls tls, VoterAddressBook voters) {
        builder.setServerSslContextForClient(
                new VoterSslContext(
                        tls, (host, port) -> nodeId -> voters.isCalledAt(nodeId, host, port)));
    }

    private JdkSslContext newContext(IntPredicate isExpected) {
        boolean isClient = true;
        boolean startTls = false;
        return new JdkSslContext(
                tls.newClientContext(isExpected),
                isClient,
                null,
                IdentityCipherSuiteFilter.INSTANCE,
                HTTP2,
                ClientAuth.NONE,
                new String[] {QuorumTls.PROTOCOL},
                startTls);
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
        return newContext(expectedAt.apply(host, port)).newEngine(allocator);
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
        return template.newEngine(allocator);
    }

    @Override
    public boolean isClient() {
        return true;
    }

    @Override
    public List<String> cipherSuites() {
        return template.cipherSuites();
    }

    @Override
    @SuppressWarnings("deprecation") // The method is abstract, and gRPC calls it.
    public org.apache.ratis.thirdparty.io.netty.handler.ssl.ApplicationProtocolNegotiator
            applicationProtocolNegotiator() {
        return template.applicationProtocolNegotiator();
    }

    @Override
    public SSLSessionContext sessionContext() {
        return template.sessionContext();
    }
}
