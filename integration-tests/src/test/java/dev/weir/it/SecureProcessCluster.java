// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import dev.weir.api.v1.ResourceUsage;
import dev.weir.broker.KafkaTlsSettings;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.foundation.security.TestAcls;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Credentials;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/// Runs three `weir server` processes with TLS, authentication, ACLs and a heap of 256 MB, and
/// creates the credentials of their users.
///
/// The methods that return credentials and settings are thread-safe.
final class SecureProcessCluster implements AutoCloseable {

    private static final String PASSWORD = "correct horse";

    private final TestCertificates authority = new TestCertificates();
    private final Map<String, Path> profiles = new ConcurrentHashMap<>();
    private final Path directory;
    private final Path anonymousProfile;
    private final Path adminProfile;
    private final ProcessCluster processes;
    private final WeirClient admin;

    /// @param extraConfig additional lines for each node's configuration file
    SecureProcessCluster(Path directory, String extraConfig) {
        this.directory = directory;
        anonymousProfile = authority.trustOnly(directory.resolve("anonymous"));
        adminProfile = authority.superUser(directory.resolve("admin"));
        for (int node = 1; node <= 3; node++) {
            authority.node(directory.resolve("node-" + node + "/tls"), node);
        }
        processes =
                ProcessCluster.start(
                        directory,
                        3,
                        new ProcessCluster.LoopbackEnvironment() {
                            @Override
                            public List<String> commandPrefix(int node) {
                                // Only the optimizing compiler uses the processor's instructions
                                // for TLS, so the nodes run with the options of a release.
                                // Linux divides the processors equally among sessions, as among
                                // containers. Otherwise, the hundreds of threads of the clients
                                // would lengthen a node's garbage collection pauses to seconds.
                                return List.of("setsid", "env", "WEIR_HEAP=256m", "WEIR_JVM_OPTS=");
                            }

                            @Override
                            public String extraConfig(int node) {
                                return "tls.dir=tls\n" + extraConfig;
                            }
                        });
        admin = WeirClient.connect(processes.connection().withTls(adminProfile));
    }

    Collection<ClusterNodeProcess> nodes() {
        return processes.nodes();
    }

    ClusterNodeProcess node(int id) {
        return processes.node(id);
    }

    TestCertificates authority() {
        return authority;
    }

    /// Returns the shared client of the super user.
    WeirClient admin() {
        return admin;
    }

    Path adminProfile() {
        return adminProfile;
    }

    /// Returns a profile that trusts the cluster, but has no credentials.
    Path anonymousProfile() {
        return anonymousProfile;
    }

    /// Returns a profile with the user's certificate.
    Path profile(String user) {
        return profiles.computeIfAbsent(
                user, _ -> authority.user(directory.resolve("users").resolve(user), user));
    }

    /// Creates a user for [#connectWithPassword] and [#kafkaConfigWithPassword].
    void createUser(String user) {
        admin.admin().security().createUser(user, PASSWORD);
    }

    WeirClient connect(Path profile) {
        return WeirClient.connect(processes.connection().withTls(profile));
    }

    WeirClient connectWithPassword(String user) {
        return WeirClient.connect(
                processes
                        .connection()
                        .withTls(anonymousProfile)
                        .withCredentials(Credentials.password(user, PASSWORD)));
    }

    /// Returns modifiable settings for a Kafka client.
    Map<String, Object> kafkaConfig(Path profile) {
        return KafkaTlsSettings.of(processes.bootstrap(), profile);
    }

    /// Returns modifiable settings for a Kafka client.
    Map<String, Object> kafkaConfigWithPassword(String user) {
        var config = kafkaConfig(anonymousProfile);
        config.putAll(SecureNodeProcess.scramLogin("SCRAM-SHA-256", user, PASSWORD));
        return config;
    }

    /// Runs a client command, whose words are separated by spaces.
    CliRunner.Result run(Path profile, String line) {
        var arguments = (line + " --profile " + profile).split(" ", -1);
        return CliRunner.run(processes.withBootstrap(arguments));
    }

    /// Creates ACLs in the notation of [TestAcls#acl]. All nodes apply them once a later call of
    /// [#createTopic] has returned.
    void createAcls(String... acls) throws ExecutionException, InterruptedException {
        try (var kafka = Admin.create(kafkaConfig(adminProfile))) {
            kafka.createAcls(Stream.of(acls).map(TestAcls::binding).toList()).all().get();
        }
    }

    /// Allows a user everything on the topics, groups and transactional ids that start with its
    /// name.
    void grantOwnPrefix(String user) throws ExecutionException, InterruptedException {
        createAcls(
                Stream.of("TOPIC", "GROUP", "TRANSACTIONAL_ID")
                        .map(type -> "%1$s ALLOW ALL %2$s %1$s*".formatted(user, type))
                        .toArray(String[]::new));
    }

    /// Creates a topic with three replicas, and waits until every node knows it.
    void createTopic(String topic, int partitions) {
        admin.admin().createTopic(new NewTopic(topic, partitions, 3, Map.of()), false);
        for (var node : nodes()) {
            var connection = ConnectionConfig.of(node.address()).withTls(adminProfile);
            try (var client = WeirClient.connect(connection)) {
                processes.awaitInSync(client, topic);
            }
        }
    }

    /// Returns the term of the metadata quorum, which increases with every election.
    long controllerTerm() {
        processes.controller(admin);
        return admin.admin().describeQuorum().getTerm();
    }

    /// Returns the usage of all memory limits of all nodes that respond.
    List<ResourceUsage> usage() {
        return admin.admin().describeNodes().getNodesList().stream()
                .flatMap(node -> node.getResourcesList().stream())
                .toList();
    }

    /// Returns whether a user holds at least half of the limit of a resource on every node.
    boolean holdsMostOf(String user, String resource) {
        var percents = heldPercents(user, resource);
        return percents.size() == nodes().size() && Collections.min(percents) >= 50;
    }

    /// Returns the percentage of a resource's limit that a user holds, for each node that responds.
    List<Long> heldPercents(String user, String resource) {
        return usage().stream()
                .filter(each -> each.getResource().equals(resource))
                .map(each -> 100 * heldBytes(user, each) / each.getLimitBytes())
                .toList();
    }

    private static long heldBytes(String user, ResourceUsage usage) {
        return usage.getOwnersList().stream()
                .filter(owner -> owner.getUser().equals(user))
                .mapToLong(owner -> owner.getBytes())
                .sum();
    }

    /// Returns a line for each finding and notice of `weir cluster health`.
    List<String> healthFindings() {
        var health = admin.admin().explainCluster();
        return Stream.concat(
                        health.getFindingsList().stream()
                                .map(each -> each.getCode() + ": " + each.getTitle()),
                        health.getNoticesList().stream()
                                .map(each -> each.getCode() + ": " + each.getTitle()))
                .toList();
    }

    /// Returns the findings that name a user, as opposed to one of its groups or topics.
    List<String> healthFindingsAbout(String user) {
        var name = "user \"" + user + "\"";
        return healthFindings().stream().filter(each -> each.contains(name)).toList();
    }

    /// Stops all nodes, starts them again, and waits until the cluster reports that it is ready.
    void restartAll() {
        processes.terminateAll();
        nodes().forEach(ClusterNodeProcess::start);
        nodes().forEach(ClusterNodeProcess::awaitReady);
        processes.awaitServing(admin);
        awaitCluster("the cluster is ready")
                .pollInterval(Duration.ofSeconds(1))
                .atMost(Duration.ofMinutes(3))
                .until(() -> admin.admin().explainCluster().getReady());
    }

    @Override
    public void close() {
        admin.close();
        processes.close();
    }
}
