// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.ControllerServiceGrpc;
import dev.weir.api.internal.v1.FeedMetadataRequest;
import dev.weir.api.internal.v1.FollowerHello;
import dev.weir.api.internal.v1.IdentifyRequest;
import dev.weir.api.internal.v1.IdentityServiceGrpc;
import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.api.internal.v1.OpenBrokerSession;
import dev.weir.api.internal.v1.ReplicateRequest;
import dev.weir.api.internal.v1.ReplicationServiceGrpc;
import dev.weir.api.internal.v1.SessionRequest;
import dev.weir.api.internal.v1.SubmitRequest;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.BrokerNode;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNodeSettings;
import dev.weir.broker.cluster.peertls.PeerSecurity;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.client.tls.ReloadingTls;
import dev.weir.common.Endpoint;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.wire.CommandCodec;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.peer.VoterProbe;
import dev.weir.metadata.v1.VoterStatusRequest;
import dev.weir.testkit.FreePorts;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;

import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;

import javax.net.ssl.SSLException;

/// Tests TLS between nodes. The internal and quorum ports must accept only nodes, and a node that
/// connects must verify that it has reached the expected node.
class PeerTlsTest {
    private static final byte[] PREFACE =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"
                    .getBytes(StandardCharsets.US_ASCII);

    private static final ByteString INCARNATION = ByteString.copyFromUtf8("0123456789abcdef");
    private static final String VOTER_3 = "3-" + new UUID(3, 3);

    @TempDir private static Path directory;

    private static TlsNode node;
    private static NodeMetrics metrics;
    private static Path secondNode;

    @BeforeAll
    static void start() throws Exception {
        node = new TlsNode(directory, Map.of());
        secondNode =
                node.authority.issue(
                        directory.resolve("node-2"),
                        TestCertificates.builder()
                                .subject("CN=elsewhere")
                                .addSanUriName("weir://node/2"));
        metrics = new NodeMetrics();
    }

    @AfterAll
    static void stop() {
        metrics.close();
        node.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"INTERNAL", "QUORUM"})
    void handshakeRefusesEveryPeerThatIsNotANode(Listener listener) throws Exception {
        var foreign = node.authority.trustOnly(new TestCertificates().node(newDirectory(), 2));
        var refused =
                Map.of(
                        node.authority.trustOnly(newDirectory()),
                        RefusalCause.CERTIFICATE_MISSING,
                        node.authority.user(newDirectory(), "node-2"),
                        RefusalCause.CERTIFICATE_NOT_NODE,
                        node.adminDir,
                        RefusalCause.CERTIFICATE_NOT_NODE,
                        foreign,
                        RefusalCause.CERTIFICATE_UNTRUSTED,
                        expired(),
                        RefusalCause.CERTIFICATE_EXPIRED);

        for (var peer : refused.entrySet()) {
            node.assertRefused(
                    listener.label(),
                    peer.getValue(),
                    () -> assertThat(isServed(peer.getKey(), listener, "TLSv1.3")).isFalse());
        }
        node.assertRefused(
                listener.label(),
                RefusalCause.HANDSHAKE_FAILED,
                () -> assertThat(isServed(secondNode, listener, "TLSv1.2")).isFalse());
        assertThat(isServed(secondNode, listener, "TLSv1.3")).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"INTERNAL", "QUORUM"})
    void probeNamesTheCauseOfEachFailure(Listener listener) throws Exception {
        var address = address(listener);

        assertThat(security(secondNode).probe().check(address)).isEmpty();
        node.assertRefused(
                listener.label(),
                RefusalCause.PLAINTEXT,
                () ->
                        assertThat(PeerSecurity.plaintext().probe().check(address).orElseThrow())
                                .startsWith("it requires TLS"));
        assertThat(
                        security(new TestCertificates().node(newDirectory(), 2))
                                .probe()
                                .check(address)
                                .orElseThrow())
                .contains("this node's ca.crt");
        assertThat(security(secondNode).probe().check(new Endpoint("127.0.0.1", FreePorts.next())))
                .isEmpty();
    }

    @Test
    void probeReportsRefusalWhoseAlertIsLostInAReset() throws Exception {
        assertThat(probePeerThatResets(2).orElseThrow())
                .startsWith("it refuses this node's certificate");
    }

    @Test
    void probeDoesNotBlameTlsForAPeerThatShutsDown() throws Exception {
        assertThat(probePeerThatResets(1)).isEmpty();
    }

    /// Probes a peer that resets some connections after the handshake, and then stops listening.
    private Optional<String> probePeerThatResets(int connections) throws Exception {
        var probe = security(secondNode).probe();
        CompletableFuture<Optional<String>> cause;
        try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            server.setSoTimeout(30_000);
            var address = new Endpoint("127.0.0.1", server.getLocalPort());
            cause =
                    CompletableFuture.supplyAsync(
                            () -> probe.check(address), Thread::startVirtualThread);
            for (int i = 0; i < connections; i++) {
                try (var socket = server.accept()) {
                    var secured = new TlsPeer(node.tlsDir).over(socket);
                    secured.setUseClientMode(false);
                    secured.startHandshake();
                    socket.setSoLinger(true, 0);
                }
            }
        }
        return cause.join();
    }

    /// One member uses TLS and another does not, and the only sign is a failed handshake
    /// (etcd-io/website 604).
    @Test
    @Tag("long")
    void mismatchOfTlsAndPlaintextIsReportedOnBothSides() throws Exception {
        try (var plaintext = TestCluster.singleNode(newDirectory())) {
            for (var listener : List.of(Listener.INTERNAL, Listener.QUORUM)) {
                var address =
                        new Endpoint(
                                "127.0.0.1", plaintext.config().get(listener.addressKey()).port());
                assertThat(security(secondNode).probe().check(address).orElseThrow())
                        .startsWith("it does not accept TLS");
            }
        }
        var settings =
                TestNodeSettings.ofSingleNode(newDirectory(), node.node.config().clusterId());
        settings.remove("quorum.voters");
        settings.putAll(
                Map.of("node.id", "2", "cluster.bootstrap", address(Listener.INTERNAL).toString()));
        TestNodeSettings.format(BrokerConfig.of(settings));

        try (var joining = BrokerNode.launch(BrokerConfig.of(settings))) {
            var channel =
                    Grpc.newChannelBuilder(
                                    "127.0.0.1:" + joining.port(),
                                    InsecureChannelCredentials.create())
                            .build();
            try {
                node.await(
                        () ->
                                String.valueOf(
                                                call(
                                                                channel,
                                                                MetadataServiceGrpc
                                                                        .getListTopicsMethod(),
                                                                ListTopicsRequest
                                                                        .getDefaultInstance())
                                                        .getDescription())
                                        .contains("it requires TLS"));
            } finally {
                channel.shutdownNow();
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"INTERNAL", "QUORUM"})
    void nodeGetsNoSessionTicket(Listener listener) throws Exception {
        var peer = new TlsPeer(secondNode);
        try (var socket = peer.open(address(listener).port(), "h2")) {
            socket.getOutputStream().write(PREFACE);
            assertThat(socket.getInputStream().read()).isZero();

            // The JDK stores each ticket as a session of its own.
            assertThat(Collections.list(peer.context().getClientSessionContext().getIds()))
                    .allMatch(id -> Arrays.equals(id, socket.getSession().getId()));
        }
    }

    @Test
    void nodeCannotSpeakForAnotherOnTheInternalListener() throws Exception {
        var cluster = node.node.config().clusterId();
        var channel = connect(secondNode, Listener.INTERNAL);
        try {
            IntFunction<List<Supplier<Status>>> claims =
                    id ->
                            List.of(
                                    () ->
                                            call(
                                                    ClientInterceptors.intercept(
                                                            channel,
                                                            ContextHeader.interceptor(
                                                                    RequestContext.ofNode(id))),
                                                    IdentityServiceGrpc.getIdentifyMethod(),
                                                    IdentifyRequest.getDefaultInstance()),
                                    () ->
                                            call(
                                                    channel,
                                                    ControllerServiceGrpc.getSessionMethod(),
                                                    SessionRequest.newBuilder()
                                                            .setOpen(
                                                                    OpenBrokerSession.newBuilder()
                                                                            .setNodeId(id)
                                                                            .setIncarnation(
                                                                                    INCARNATION))
                                                            .build()),
                                    () ->
                                            call(
                                                    channel,
                                                    ControllerServiceGrpc.getSubmitMethod(),
                                                    SubmitRequest.newBuilder()
                                                            .setTimeoutMs(10_000)
                                                            .setCommand(
                                                                    CommandCodec.encode(
                                                                            new ControllerCommand
                                                                                    .StartShutdown(
                                                                                    id, cluster)))
                                                            .build()),
                                    () ->
                                            call(
                                                    channel,
                                                    MetadataFeedServiceGrpc.getFeedMetadataMethod(),
                                                    FeedMetadataRequest.newBuilder()
                                                            .setNodeId(id)
                                                            .build()),
                                    () ->
                                            call(
                                                    channel,
                                                    ReplicationServiceGrpc.getReplicateMethod(),
                                                    hello(cluster, id)));

            for (var claim : claims.apply(3)) {
                node.assertRefused(
                        "internal",
                        RefusalCause.WRONG_NODE,
                        () ->
                                assertThat(claim.get().getCode())
                                        .isEqualTo(Status.Code.PERMISSION_DENIED));
            }
            assertThat(claims.apply(2)).map(Supplier::get).allMatch(Status::isOk);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void nodeCannotSpeakForAnotherOnTheQuorumPort() throws Exception {
        var self = voterId();
        var vote =
                RequestVoteRequestProto.newBuilder()
                        .setServerRequest(
                                RaftRpcRequestProto.newBuilder()
                                        .setRequestorId(RaftPeerId.valueOf(VOTER_3).toByteString())
                                        .setReplyId(RaftPeerId.valueOf(self).toByteString()));
        var status = VoterStatusRequest.newBuilder().setTarget(self);
        var getStatus = rawMethod("weir.metadata.v1.VoterService/GetStatus");
        var requests =
                Map.of(
                        rawMethod("ratis.grpc.RaftServerProtocolService/requestVote"),
                        vote.build().toByteArray(),
                        getStatus,
                        status.setCaller(VOTER_3).build().toByteArray());
        var channel = connect(secondNode, Listener.QUORUM);
        try {
            for (var request : requests.entrySet()) {
                node.assertRefused(
                        "quorum",
                        RefusalCause.WRONG_NODE,
                        () ->
                                assertThat(
                                                call(channel, request.getKey(), request.getValue())
                                                        .getCode())
                                        .isEqualTo(Status.Code.PERMISSION_DENIED));
            }
            assertThat(
                            call(
                                            channel,
                                            getStatus,
                                            status.setCaller("2-" + new UUID(2, 2))
                                                    .build()
                                                    .toByteArray())
                                    .isOk())
                    .isTrue();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void connectionVerifiesExpectedNodeId() {
        var address = address(Listener.INTERNAL);
        var security = security(secondNode);
        try (var loops = EventLoops.start(1);
                var channels =
                        new NodeChannels(loops, _ -> Optional.of(address), security.encryption())) {
            IntFunction<Status> identify =
                    id ->
                            call(
                                    channels.internal(id, NodeChannels.Purpose.CONTROL)
                                            .orElseThrow(),
                                    IdentityServiceGrpc.getIdentifyMethod(),
                                    IdentifyRequest.getDefaultInstance());

            assertThat(identify.apply(1).isOk()).isTrue();
            assertThat(identify.apply(3).asException())
                    .hasStackTraceContaining("identifies node 1, not the expected node");
        }
        assertThat(
                        VoterProbe.isRunning(
                                security.voters(), voterId(), address(Listener.QUORUM).toString()))
                .isTrue();
    }

    /// Members refuse each other, because their addresses are not among the names in their
    /// certificates (etcd 8268).
    @Test
    @Tag("long")
    void nodeIsReachedAtAddressThatItsCertificateDoesNotName() {
        var internal = new Endpoint("127.0.0.3", FreePorts.next());
        var quorum = "127.0.0.3:" + FreePorts.next();
        var settings =
                Map.of(
                        "tls.dir",
                        node.tlsDir.toString(),
                        "internal.listen.address",
                        internal.toString(),
                        "quorum.listen.address",
                        quorum,
                        "quorum.voters",
                        "1@" + quorum);
        var security = security(secondNode);

        try (var moved = TestCluster.singleNode(newDirectory(), settings);
                var loops = EventLoops.start(1);
                var channels =
                        new NodeChannels(
                                loops, _ -> Optional.of(internal), security.encryption())) {
            var voter = MetadataQuorum.identityOf(moved.config().metadataDir()).orElseThrow();
            var channel = channels.internal(1, NodeChannels.Purpose.CONTROL).orElseThrow();

            assertThat(
                            call(
                                            channel,
                                            IdentityServiceGrpc.getIdentifyMethod(),
                                            IdentifyRequest.getDefaultInstance())
                                    .isOk())
                    .isTrue();
            assertThat(VoterProbe.isRunning(security.voters(), voter.peerId(), quorum)).isTrue();
        }
    }

    @Test
    @Tag("long")
    void voterIsFoundAlthoughTheHandshakeOutlastsOneStatusCall() throws Exception {
        var voters = security(secondNode).voters();
        try (var relay = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var address = "127.0.0.1:" + relay.getLocalPort();
            var isRunning =
                    CompletableFuture.supplyAsync(
                            () -> VoterProbe.isRunning(voters, voterId(), address),
                            Thread::startVirtualThread);
            try (var caller = relay.accept()) {
                assertThat(isRunning.copy()).failsWithin(3_100, TimeUnit.MILLISECONDS);
                try (var voter = TlsPeer.socket("127.0.0.1", address(Listener.QUORUM).port())) {
                    Thread.startVirtualThread(() -> forward(caller, voter));
                    Thread.startVirtualThread(() -> forward(voter, caller));

                    assertThat(isRunning.join()).isTrue();
                }
            }
        }
    }

    @Test
    void unfinishedHandshakesOfOneAddressDoNotLockVotersOut() throws Exception {
        int port = address(Listener.QUORUM).port();
        var idle = new ArrayList<Socket>();
        try (var voter = TlsPeer.socket("127.0.0.1", port)) {
            for (int i = 0; i < 300; i++) {
                idle.add(TlsPeer.socket("127.0.0.2", port));
            }
            node.await(
                    () ->
                            node.metric(TlsNode.series("quorum", RefusalCause.HANDSHAKE_LIMIT))
                                    >= 300 + 1 - 256);

            var secured = new TlsPeer(secondNode).over(voter, "h2");
            secured.getOutputStream().write(PREFACE);
            assertThat(secured.getInputStream().read()).isZero();
        } finally {
            for (var socket : idle) {
                socket.close();
            }
        }
    }

    private static void forward(Socket from, Socket to) {
        try {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException _) {
            // The test has closed the sockets.
        }
    }

    private static Path newDirectory() {
        return directory.resolve(UUID.randomUUID().toString());
    }

    private static Path expired() {
        return node.authority.issue(
                newDirectory(),
                new Principal.Node(2),
                builder -> builder.notAfter(Instant.now().minusSeconds(60)));
    }

    private static Endpoint address(Listener listener) {
        return new Endpoint("127.0.0.1", node.node.config().get(listener.addressKey()).port());
    }

    private static String voterId() {
        return MetadataQuorum.identityOf(node.node.config().metadataDir()).orElseThrow().peerId();
    }

    /// Returns the security of a node 2 that has the given `tls.dir`.
    private static PeerSecurity security(Path tlsDir) {
        var config =
                BrokerConfig.of(
                        Map.of(
                                "node.id",
                                "2",
                                "data.dir",
                                directory.toString(),
                                "tls.dir",
                                tlsDir.toString()));
        return PeerSecurity.of(config, NodeTls.load(config), metrics, AuditLog.NONE);
    }

    /// Returns whether a peer receives any byte of HTTP/2.
    private static boolean isServed(Path tlsDir, Listener listener, String protocol)
            throws IOException {
        try (var socket = new TlsPeer(tlsDir).open(address(listener).port(), "h2")) {
            socket.setEnabledProtocols(new String[] {protocol});
            socket.getOutputStream().write(PREFACE);
            return socket.getInputStream().read() >= 0;
        } catch (SSLException | SocketException _) {
            return false;
        }
    }

    private static ManagedChannel connect(Path tlsDir, Listener listener) {
        var files = new ReloadingTls(tlsDir, _ -> {});
        var credentials =
                TlsChannelCredentials.newBuilder()
                        .keyManager(files.keyManager())
                        .trustManager(files.trustManager())
                        .build();
        return Grpc.newChannelBuilder(address(listener).toString(), credentials).build();
    }

    private static ReplicateRequest hello(UUID cluster, int nodeId) {
        return ReplicateRequest.newBuilder()
                .setHello(
                        FollowerHello.newBuilder()
                                .setProtocolVersion(1)
                                .setClusterIdHigh(cluster.getMostSignificantBits())
                                .setClusterIdLow(cluster.getLeastSignificantBits())
                                .setNodeId(nodeId)
                                .setIncarnationLow(1)
                                .setLaneValue(1)
                                .setToNodeId(1))
                .build();
    }

    /// Sends one message, and returns `OK` at the first response, or else the status of the call.
    private static <Q, R> Status call(Channel channel, MethodDescriptor<Q, R> method, Q request) {
        var result = new CompletableFuture<Status>();
        var call =
                channel.newCall(
                        method, CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
        var requests =
                ClientCalls.asyncBidiStreamingCall(
                        call,
                        new StreamObserver<R>() {
                            @Override
                            public void onNext(R response) {
                                result.complete(Status.OK);
                            }

                            @Override
                            public void onError(Throwable failure) {
                                result.complete(Status.fromThrowable(failure));
                            }

                            @Override
                            public void onCompleted() {
                                result.complete(Status.UNKNOWN);
                            }
                        });
        requests.onNext(request);
        if (method.getType().clientSendsOneMessage()) {
            requests.onCompleted();
        }
        var status = result.join();
        call.cancel("the test has its result", null);
        return status;
    }

    private static MethodDescriptor<byte[], byte[]> rawMethod(String name) {
        var bytes =
                new MethodDescriptor.Marshaller<byte[]>() {
                    @Override
                    public InputStream stream(byte[] value) {
                        return new ByteArrayInputStream(value);
                    }

                    @Override
                    public byte[] parse(InputStream stream) {
                        return new byte[0];
                    }
                };
        return MethodDescriptor.newBuilder(bytes, bytes)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(name)
                .build();
    }
}
