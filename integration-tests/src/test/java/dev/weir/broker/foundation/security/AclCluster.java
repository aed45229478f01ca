// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.api.v1.AuditServiceGrpc;
import dev.weir.broker.KafkaTlsSettings;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AclBinding;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// A three-node [TestCluster] with TLS for testing ACLs. It has helpers to set up users, topics and
/// ACLs, and uses Kafka's admin client.
///
/// Node 1 has the only replica of each topic, so tests can check the authorization of forwarded
/// requests. Node 2 forwards gRPC requests to node 1, and node 3 (the gateway) forwards Kafka
/// requests.
final class AclCluster implements AutoCloseable {
    static final int GATEWAY = 3;

    final TestCluster nodes;
    final Admin admin;

    private final Path directory;
    private final TestCertificates authority = new TestCertificates();

    AclCluster(Path directory) {
        this.directory = directory;
        nodes =
                TestCluster.builder(directory)
                        .nodes(3)
                        .tls(authority)
                        .settings(AclCluster::settings)
                        .start();
        admin = Admin.create(kafkaConfig(nodes.adminProfile(), 1));
    }

    private static Map<String, String> settings(int nodeId) {
        var settings = new HashMap<String, String>();
        settings.put("auto.create.topics.enable", "true");
        if (nodeId == GATEWAY) {
            var address = "127.0.0.1:" + FreePorts.next();
            settings.put("listen.address", address);
            settings.put("kafka.advertised.address", address);
        }
        return settings;
    }

    String address(int nodeId) {
        return nodes.member(nodeId).address();
    }

    AuditServiceGrpc.AuditServiceBlockingStub auditLog() {
        return AuditServiceGrpc.newBlockingStub(nodes.channel(1));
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
        return KafkaTlsSettings.of(address(nodeId), profile);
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
        nodes.awaitMetadataSync();
    }

    @Override
    public void close() {
        admin.close();
        nodes.close();
    }
}
