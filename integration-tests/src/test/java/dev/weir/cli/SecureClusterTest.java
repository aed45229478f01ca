// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.client.AdminResults;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Credentials;
import dev.weir.client.LeaderRouting;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.client.tls.ReloadingTls;
import dev.weir.client.tls.TlsMaterial;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/// Tests that replication, failover, consumer groups, transactions and certificate renewal work in
/// a cluster with TLS and authorization, without any ACLs being set up for it.
///
/// `weir cluster init` creates four brokers, three of which vote in the metadata quorum. Kafka
/// clients connect only to node 1, which forwards their requests to the other nodes.
@Tag("long")
class SecureClusterTest {
    @TempDir private static Path directory;
    private static ClusterOperator operator;
    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        operator = ClusterOperator.initSecureCluster(directory.resolve("cluster"), 4);
        cluster = operator.cluster();
        var gateway = operator.address(1, Listener.CLIENT).toString();
        for (int id = 1; id <= 4; id++) {
            operator.set(id, "log.scrub.interval.ms", "1000");
            operator.set(id, "kafka.advertised.address", gateway);
        }
        cluster.start(1, 2, 3, 4);
        operator.run("cluster config --config replica.balance.on.join.enable=false").succeeded();
    }

    @BeforeEach
    void awaitReady() {
        operator.awaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void clusterReplicatesReassignsChangesVotersAndFailsOver() {
        try (var writes = startWrites("operations", 1)) {
            operator.run("cluster reassign operations --partition 0 --to 4,3,2 --wait").succeeded();
            operator.run("cluster voters 2,3,4").succeeded();
            int controller = controller();

            operator.run("acl grant failover --read before").succeeded();
            cluster.stop(controller);
            operator.run("acl grant failover --read during").succeeded();
            writes.awaitProgress();
            operator.run("topic create during-failover --replication-factor 2").succeeded();
            cluster.start(controller);
            operator.awaitReady();
            operator.run("cluster voters 1,2,3").succeeded();

            assertThat(operator.run("acl list failover").succeeded()).contains("before", "during");
            writes.awaitProgress();
            writes.assertStoredOnce(operator.asAdmin());
        }
    }

    @Test
    void groupIsCoordinatedThroughEveryNode() {
        operator.run("topic create events --partitions 1").succeeded();
        for (int id = 1; id <= 4; id++) {
            var oneNode =
                    operator.asAdmin()
                            .withBootstrapServers(operator.address(id, Listener.CLIENT).toString())
                            .withRouting(LeaderRouting.VIA_BOOTSTRAP);
            try (var client = WeirClient.connect(oneNode);
                    var producer = client.producer(ProducerConfig.DEFAULT);
                    var consumer =
                            client.consumer(
                                    ConsumerConfig.builder("readers").topics("events").build())) {
                long offset = id - 1;
                producer.send(ProducerRecord.ofUtf8("events", "value")).join();

                assertThat(consumer.poll(Duration.ofSeconds(30)))
                        .singleElement()
                        .satisfies(read -> assertThat(read.offset()).isEqualTo(offset));
                consumer.commitSync();
            }
        }
    }

    /// Node 4 forwards the calls, so that other nodes must authorize the user too. It is in a
    /// shard, because the partitions of `__transaction_state` slow down every later restart.
    @Test
    @Tag("transactions")
    void transactionsCrossNodesAndNeedAnAclUnlessTheirIdIsGenerated() throws Exception {
        var password = Files.writeString(directory.resolve("teller.password"), "teller-secret");
        var trust = Files.createDirectories(directory.resolve("teller"));
        Files.copy(cluster.adminProfile().resolve("ca.crt"), trust.resolve("ca.crt"));
        operator.run("topic create transfers --partitions 4").succeeded();
        operator.run("topic create receipts --partitions 1").succeeded();
        operator.run("user create teller --password-file " + password).succeeded();
        operator.run("acl grant teller --write transfers --transactional-id teller-1").succeeded();
        operator.run("acl grant teller --read transfers --write receipts --group tellers")
                .succeeded();
        var teller =
                ConnectionConfig.of(operator.address(4, Listener.CLIENT).toString())
                        .withTls(trust)
                        .withCredentials(Credentials.passwordFile("teller", password))
                        .withRouting(LeaderRouting.VIA_BOOTSTRAP);
        for (int id = 1; id <= 4; id++) {
            var list =
                    "acl list teller --profile %s --bootstrap %s"
                            .formatted(
                                    cluster.adminProfile(), operator.address(id, Listener.CLIENT));
            await().until(() -> CliRunResult.of(list).succeeded().contains("tellers"));
        }

        try (var client = WeirClient.connect(teller);
                var transactions = client.transactions("teller-1");
                var consumer = client.consumer(ConsumerConfig.of("tellers", "transfers"))) {
            assertThatThrownBy(() -> client.transactions("teller-2"))
                    .hasMessageContaining("not authorized");
            transactions.run(
                    transaction -> {
                        for (int partition = 0; partition < 4; partition++) {
                            transaction.send(
                                    ProducerRecord.ofUtf8("transfers", "value")
                                            .withPartition(partition));
                        }
                    });
            var count = new AtomicInteger();
            consumer.transform(
                    records -> {
                        if (count.addAndGet(records.size()) == 4) {
                            consumer.wakeup();
                        }
                        return records.stream()
                                .map(_ -> ProducerRecord.ofUtf8("receipts", "receipt"))
                                .toList();
                    },
                    1);
        }

        try (var client = WeirClient.connect(operator.asAdmin());
                var auditor = client.consumer(ConsumerConfig.of("auditors", "receipts"))) {
            var receipts = new ArrayList<ConsumerRecord>();
            await().until(
                            () ->
                                    receipts.addAll(auditor.poll(Duration.ofSeconds(1)))
                                            && receipts.size() == 4);
        }
    }

    @Test
    void corruptBatchIsRepairedFromAnotherReplica() throws Exception {
        operator.run("topic create repaired --partitions 1 --config segment.bytes=1048576")
                .succeeded();
        Path segment;
        int node;
        try (var client = WeirClient.connect(operator.asAdmin());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            var value = new byte[200_000];
            new Random(1).nextBytes(value);
            for (int i = 0; i < 8; i++) {
                producer.send(ProducerRecord.of("repaired", null, value)).join();
            }
            var topic = client.admin().describeTopic("repaired").getTopic();
            node = topic.getPartitions(0).getIsrList().getLast();
            var id =
                    AdminResults.hex(topic.getId())
                            .replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5");
            segment = cluster.config(node).dataDir().resolve(id + "-0/00000000000000000000.log");
        }
        int position = 10_000;
        byte original = Files.readAllBytes(segment)[position];

        try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(position);
            file.write(original ^ 4);
        }

        await().until(() -> Files.readAllBytes(segment)[position] == original);
    }

    @Test
    void renewalUnderLoadReachesEveryListenerAndClosesNoConnection() throws Exception {
        try (var writes = startWrites("renewal", 4)) {
            // A voter reconnects whenever a status probe times out, which happens on a busy
            // machine.
            // A connection that a renewal closes would be closed by every renewal.
            var closed = connectionsClosedDuringRenewal(writes);
            for (int attempt = 1; attempt < 3 && !closed.isEmpty(); attempt++) {
                closed = connectionsClosedDuringRenewal(writes);
            }

            assertThat(closed).isEmpty();
            writes.assertStoredOnce(operator.asAdmin());
        }
    }

    @Test
    void renewalRestoresClusterAndDataAfterAllCertificatesHaveExpired() throws Exception {
        try (var writes = startWrites("expiry", 1)) {
            writes.stopAll();
            renew(" --valid-for 1s");
            var expiry =
                    TlsMaterial.read(cluster.adminProfile())
                            .certificate()
                            .orElseThrow()
                            .getNotAfter();
            cluster.stop(1, 2, 3, 4);
            await().until(() -> expiry.toInstant().plusSeconds(1).isBefore(Instant.now()));

            renew(" --valid-for 730d");
            cluster.start(1, 2, 3, 4);

            writes.assertStoredOnce(operator.asAdmin());
        }
    }

    /// Without the controller, the other nodes need new connections, which they cannot open.
    @Test
    void renewalRestoresRunningNodesWhoseCertificatesHaveExpired() throws Exception {
        try (var writes = startWrites("running", 1)) {
            writes.stopAll();
            int controller = controller();
            int other = controller == 1 ? 2 : 1;
            var validFiles = readTlsFiles();
            var authority = new TestCertificates();
            var expiry = Instant.now().plusSeconds(4);
            for (int id = 1; id <= 4; id++) {
                install(authority, id, expiry);
            }
            for (int id = 1; id <= 4; id++) {
                awaitProblem(id, HealthCode.CERTIFICATE_EXPIRING, "expired at");
            }

            cluster.stop(controller);
            install(authority, controller, expiry.plus(Duration.ofDays(365)));
            // The node must have read its files before they are replaced, one at a time, below.
            cluster.startWithoutWaiting(controller);
            var restarted =
                    CompletableFuture.runAsync(
                            cluster.node(controller)::awaitReady, Thread::startVirtualThread);
            awaitProblem(other, HealthCode.PEER_TLS_FAILED, "expired");
            assertThat(restarted).isNotDone();
            for (var file : validFiles.entrySet()) {
                Files.writeString(file.getKey(), file.getValue());
            }

            restarted.join();
            operator.awaitReady();
            writes.startGrpc(operator.asAdmin());
            writes.startKafka(
                    operator.address(1, Listener.CLIENT).toString(),
                    Optional.of(cluster.adminProfile()));
            writes.awaitProgress();
            writes.assertStoredOnce(operator.asAdmin());
        }
    }

    @Test
    void nodeWithForeignCertificateIsReportedWithCauseOnBothSides() throws Exception {
        cluster.stop(4);
        var config = cluster.config(4);
        new TestCertificates().node(config.get(BrokerConfigKey.TLS_DIR), 4);
        var cause =
                "its certificate is not a server certificate from an authority in this node's"
                        + " ca.crt";

        try (var foreign = BrokerNode.launch(config)) {
            CliRunResult.await(
                    () -> operator.run("cluster health"),
                    out ->
                            out.contains("TLS prevents connections to node 4")
                                    && out.contains(cause));
            await().until(
                            () ->
                                    foreign.problems().current().stream()
                                            .anyMatch(
                                                    problem ->
                                                            problem.code()
                                                                    == HealthCode.PEER_TLS_FAILED));

            // The right files repair the node without a restart.
            renew("");
            operator.awaitReady();
        }
        cluster.start(4);
    }

    @Test
    void quorumRecoveryDoesNotMistakeTlsFailureForLostVoters() {
        var tlsDir = cluster.config(3).get(BrokerConfigKey.TLS_DIR);
        var recover = "recover-quorum --config " + tlsDir.resolveSibling("weir.properties");
        cluster.stop(3);
        try {
            assertThat(CliRunResult.of(recover).err()).contains("the majority is not lost");
            new TestCertificates().node(tlsDir, 3);
            assertThat(CliRunResult.of(recover).err()).contains("may be running, but TLS prevents");
        } finally {
            renew("");
            cluster.start(3);
        }
    }

    /// Renews all certificates, and waits until every listener presents its new one.
    private static Set<String> connectionsClosedDuringRenewal(NumberedWrites writes)
            throws Exception {
        // Probes and bootstrap connections are short-lived, and appear in only one snapshot.
        var connections = openConnections();
        for (int i = 0; i < 3; i++) {
            writes.awaitProgress();
            connections.retainAll(openConnections());
        }
        assertThat(connections).hasSizeGreaterThan(8);
        var oldSerial = storedSerial(1);

        renew("");

        assertThat(storedSerial(1)).isNotEqualTo(oldSerial);
        long startNs = System.nanoTime();
        await().until(SecureClusterTest::presentsStoredCertificates);
        Latency.reportSince("certificate reload", startNs);
        writes.awaitProgress();
        connections.removeAll(openConnections());
        return connections;
    }

    private static NumberedWrites startWrites(String topic, int producersPerProtocol) {
        operator.run("topic create " + topic + " --partitions 3").succeeded();
        var writes = new NumberedWrites(topic);
        for (int i = 0; i < producersPerProtocol; i++) {
            writes.startGrpc(operator.asAdmin());
            writes.startKafka(
                    operator.address(1, Listener.CLIENT).toString(),
                    Optional.of(cluster.adminProfile()));
        }
        writes.awaitProgress();
        return writes;
    }

    private static int controller() {
        return Integer.parseInt(
                operator.run("cluster quorum").succeeded().replaceAll("(?s)leader (\\d).*", "$1"));
    }

    private static Map<Path, String> readTlsFiles() throws IOException {
        var files = new HashMap<Path, String>();
        for (int id = 1; id <= 4; id++) {
            for (var name : List.of("ca.crt", "tls.crt", "tls.key")) {
                var file = cluster.config(id).get(BrokerConfigKey.TLS_DIR).resolve(name);
                files.put(file, Files.readString(file));
            }
        }
        return files;
    }

    /// Gives a node a certificate with an exact expiry, and adds its authority to the trusted ones.
    private static void install(TestCertificates authority, int id, Instant expiry)
            throws IOException {
        var tlsDir = cluster.config(id).get(BrokerConfigKey.TLS_DIR);
        var trusted = Files.readString(tlsDir.resolve("ca.crt"));
        authority.issue(tlsDir, new Principal.Node(id), builder -> builder.notAfter(expiry));
        Files.writeString(tlsDir.resolve("ca.crt"), trusted + authority.authorityPem());
    }

    private static void awaitProblem(int id, HealthCode code, String text) throws Exception {
        await().until(
                        () ->
                                cluster.node(id).problems().current().stream()
                                        .anyMatch(
                                                each ->
                                                        each.code() == code
                                                                && each.message().contains(text)));
    }

    private static void renew(String options) {
        CliRunResult.of("cert renew --dir " + operator.directory() + options).succeeded();
    }

    private static BigInteger storedSerial(int id) {
        return TlsMaterial.read(cluster.config(id).get(BrokerConfigKey.TLS_DIR))
                .certificate()
                .orElseThrow()
                .getSerialNumber();
    }

    private static boolean presentsStoredCertificates() throws Exception {
        var files = new ReloadingTls(cluster.config(1).get(BrokerConfigKey.TLS_DIR), _ -> {});
        for (int id = 1; id <= 4; id++) {
            for (var listener : Listener.values()) {
                if (id == 4 && listener == Listener.QUORUM) {
                    continue; // Only voters have this listener.
                }
                var context = SSLContext.getInstance("TLSv1.3");
                context.init(
                        new KeyManager[] {files.keyManager()},
                        new TrustManager[] {files.trustManager()},
                        null);
                var address = operator.address(id, listener);
                try (var socket =
                        (SSLSocket)
                                context.getSocketFactory()
                                        .createSocket(address.host(), address.port())) {
                    socket.startHandshake();
                    var presented = (X509Certificate) socket.getSession().getPeerCertificates()[0];
                    if (!presented.getSerialNumber().equals(storedSerial(id))) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    /// Returns the established TCP connections to the nodes' listeners, as pairs of addresses.
    private static Set<String> openConnections() throws IOException {
        var ports = new HashSet<String>();
        for (int id = 1; id <= 4; id++) {
            for (var listener : Listener.values()) {
                ports.add("%04X".formatted(operator.address(id, listener).port()));
            }
        }
        var connections = new HashSet<String>();
        for (var table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
            for (var line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
                var fields = line.strip().split(" +", -1);
                if (fields[3].equals("01") && ports.contains(fields[1].replaceAll(".*:", ""))) {
                    connections.add(fields[1] + " " + fields[2]);
                }
            }
        }
        return connections;
    }
}
