// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConnectionConfig;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;

/// Tests that security can be enabled on a running cluster without losing or duplicating records.
/// The test performs the rolling restarts in `docs/guides/security.md` while gRPC and Kafka
/// producers write.
@Tag("commands")
class SecuringRunningClusterTest {
    @TempDir private Path directory;

    /// TLS between members is enabled on a running cluster, and they can no longer communicate
    /// after the rolling update (etcd-druid 420).
    @Test
    void threeRollingRestartsSecureClusterWithoutLosingOrDuplicatingRecords() {
        var certificates = directory.resolve("certificates");
        var admin = certificates.resolve("admin");
        var asAdmin = " --profile " + admin;
        var operator = ClusterOperator.ofEmptyCluster(directory);
        try (var cluster = operator.cluster();
                var writes = new NumberedWrites("orders")) {
            operator.startVoters(3);
            operator.run("topic create orders --partitions 3").succeeded();
            var plaintext = ConnectionConfig.of(cluster.bootstrap());
            var oldProducers =
                    List.of(
                            writes.startGrpc(plaintext),
                            writes.startKafka(cluster.bootstrap(), Optional.empty()));
            writes.awaitProgress();
            CliRunResult.of(
                            "cluster init --certificates-only --out "
                                    + certificates
                                    + " --hosts 127.0.0.1,127.0.0.1,127.0.0.1")
                    .succeeded();

            // Step 1: accept TLS
            restartEach(
                    operator,
                    writes,
                    "",
                    id -> {
                        operator.set(
                                id,
                                "tls.dir",
                                certificates.resolve("node-" + id + "/tls").toString());
                        operator.set(id, "insecure.listeners", "true");
                        operator.set(id, "insecure.peer.connections", "true");
                    });

            // Step 2: use TLS, and move the clients
            CliRunResult.of("cert user orders-app --dir " + certificates).succeeded();
            operator.run("acl grant orders-app --write orders" + asAdmin).succeeded();
            var application = certificates.resolve("users/orders-app");
            restartEach(
                    operator,
                    writes,
                    asAdmin,
                    id -> operator.unset(id, "insecure.peer.connections"));
            writes.startGrpc(plaintext.withTls(application));
            writes.startKafka(cluster.bootstrap(), Optional.of(application));
            writes.awaitProgress();
            oldProducers.forEach(NumberedWrites.Writer::stop);

            // Step 3: refuse plaintext
            restartEach(operator, writes, asAdmin, id -> operator.unset(id, "insecure.listeners"));

            writes.assertStoredOnce(plaintext.withTls(admin));
            assertThat(operator.run("topic list").err()).contains("TLS");
        }
    }

    private static void restartEach(
            ClusterOperator operator, NumberedWrites writes, String options, IntConsumer edit) {
        for (int id = 1; id <= 3; id++) {
            edit.accept(id);
            operator.cluster().member(id).restart();
            operator.run("cluster health --wait --timeout 60" + options).succeeded();
            writes.awaitProgress();
        }
    }
}
