// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import dev.weir.api.v1.AuditServiceGrpc;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestNode;
import dev.weir.broker.ThreeNodeCluster;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.WeirClient;
import dev.weir.client.tls.ReloadingTls;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AclBinding;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Three nodes with `tls.dir`, and an administrator who uses Kafka's admin client. Node 1 has the
/// only replica of each topic, so node 2 forwards gRPC requests. Node 3 is a Kafka gateway.
final class AclCluster implements AutoCloseable {
    static final int GATEWAY = 3;

    final ThreeNodeCluster nodes;
    final Admin admin;

    private final Path directory;
    private final List<MetadataServiceGrpc.MetadataServiceBlockingStub> stubs;
    private final TestCertificates authority = new TestCertificates();

    AclCluster(Path directory) {
        this.directory = directory;
        nodes = ThreeNodeCluster.format(directory, this::settings, "127.0.0.1");
        nodes.startAll();
        var profile = authority.superUser(directory.resolve("admin"));
        admin = Admin.create(kafkaConfig(profile, 1));
        stubs =
                IntStream.rangeClosed(1, 3)
                        .mapToObj(id -> MetadataServiceGrpc.newBlockingStub(channel(profile, id)))
                        .toList();
    }

    /// Opens a channel, which the caller must shut down.
    ManagedChannel channel(Path profile, int nodeId) {
        var files = new ReloadingTls(profile, _ -> {});
        var credentials =
                TlsChannelCredentials.newBuilder()
                        .keyManager(files.keyManager())
                        .trustManager(files.trustManager())
                        .build();
        return Grpc.newChannelBuilder(address(nodeId), credentials).build();
    }

    private Map<String, String> settings(int nodeId) {
        var settings = new HashMap<String, String>();
        settings.put(
                "tls.dir", authority.node(directory.resolve("tls-" + nodeId), nodeId).toString());
        settings.put("auto.create.topics.enable", "true");
        if (nodeId == GATEWAY) {
            var address = "127.0.0.1:" + TestNode.freePort();
            settings.put("listen.address", address);
            settings.put("kafka.advertised.address", address);
        }
        return settings;
    }

    String address(int nodeId) {
        return "127.0.0.1:" + nodes.node(nodeId).port();
    }

    AuditServiceGrpc.AuditServiceBlockingStub auditLog() {
        return AuditServiceGrpc.newBlockingStub(stubs.getFirst().getChannel());
    }

    /// Returns a profile with a certificate for the user.
    Path profile(String user) {
        var profile = directory.resolve("user-" + user);
        return Files.exists(profile) ? profile : authority.user(profile, user);
    }

    /// Connects a client that sends everything through node 2.
    WeirClient connect(String user) {
        return WeirClient.connect(
                ConnectionConfig.of(address(2))
                        .withTls(profile(user))
                        .withRouting(LeaderRouting.VIA_BOOTSTRAP));
    }

    Map<String, Object> kafkaConfig(Path profile, int nodeId) {
        try {
            return new HashMap<>(
                    Map.of(
                            "bootstrap.servers", address(nodeId),
                            "security.protocol", "SSL",
                            "ssl.truststore.type", "PEM",
                            "ssl.truststore.certificates", authority.authorityPem(),
                            "ssl.keystore.type", "PEM",
                            "ssl.keystore.key", Files.readString(profile.resolve("tls.key")),
                            "ssl.keystore.certificate.chain",
                                    Files.readString(profile.resolve("tls.crt"))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void createTopics(String... names) {
        await(
                admin.createTopics(
                                Stream.of(names)
                                        .map(name -> new NewTopic(name, Map.of(0, List.of(1))))
                                        .toList())
                        .all());
    }

    /// Creates ACLs in the form of [TestAcls#acl].
    void createAcls(String... acls) {
        await(admin.createAcls(Stream.of(acls).map(TestAcls::binding).toList()).all());
    }

    void deleteAcls(String... acls) {
        await(
                admin.deleteAcls(
                                Stream.of(acls)
                                        .map(TestAcls::binding)
                                        .map(AclBinding::toFilter)
                                        .toList())
                        .all());
    }

    private void await(KafkaFuture<?> change) {
        var _ = change.toCompletionStage().toCompletableFuture().join();
        awaitMetadataSync();
    }

    /// Waits until every node has the metadata that any node has now.
    void awaitMetadataSync() {
        long newest =
                stubs.stream()
                        .mapToLong(
                                stub ->
                                        stub.listTopics(ListTopicsRequest.getDefaultInstance())
                                                .getMetadataOffset())
                        .max()
                        .orElseThrow();
        stubs.forEach(
                stub ->
                        stub.listTopics(
                                ListTopicsRequest.newBuilder()
                                        .setMinMetadataOffset(newest)
                                        .build()));
    }

    @Override
    public void close() {
        stubs.forEach(stub -> ((ManagedChannel) stub.getChannel()).shutdownNow());
        admin.close();
        nodes.close();
    }
}
