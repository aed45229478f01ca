// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.WeirClient;
import dev.weir.it.ExampleProcess.Language;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/// Runs the transactional examples in Python and Node.js, which use only generated gRPC stubs.
@Tag("clients")
class TransactionExamplesIT {

    private static final int ORDERS = 30_000;

    @TempDir Path directory;

    @ParameterizedTest
    @EnumSource(names = {"NODE", "PYTHON"})
    void transferCommitsAndEachOrderGetsOneInvoiceDespiteKills(Language language) {
        try (var cluster = ProcessCluster.start(directory, 3);
                var client = cluster.connect()) {
            List.of("orders", "invoices", "accounts")
                    .forEach(topic -> cluster.createTopic(client, topic, 3));
            var nodes = cluster.bootstrap();

            try (var transfer =
                    ExampleProcess.startPayments(
                            language, "transfer", nodes, "accounts", "alice", "bob", "10")) {
                transfer.finish();
            }
            assertThat(values(cluster, "accounts")).containsExactlyInAnyOrder("-10", "+10");

            var orders = IntStream.range(0, ORDERS).mapToObj(String::valueOf).toList();
            var input = String.join("\n", orders).getBytes(UTF_8);
            CliRunner.runWithInput(input, cluster.withBootstrap("produce", "orders"))
                    .assertSucceeded();

            // When the application is killed, and then the node that its successor uses
            String[] bill = {"bill", nodes, "orders", "invoices", "invoicing"};
            try (var first = ExampleProcess.startPayments(language, bill)) {
                awaitNewInvoices(client);
                first.kill();
            }
            try (var _ = ExampleProcess.startPayments(language, bill)) {
                awaitNewInvoices(client);
                cluster.node(1).kill();
                awaitCluster("all orders are billed")
                        .until(() -> values(cluster, "invoices").size() >= ORDERS);
            }

            // Then
            assertThat(values(cluster, "invoices").stream().sorted().toList())
                    .isEqualTo(
                            orders.stream().map(order -> "invoice for " + order).sorted().toList());
        }
    }

    /// Waits until more invoices are stored, whether committed or not, or until all are.
    private static void awaitNewInvoices(WeirClient client) {
        long before = storedInvoices(client);
        awaitCluster("invoices are written")
                .until(() -> storedInvoices(client) > Math.min(before + 1_000, ORDERS));
    }

    private static long storedInvoices(WeirClient client) {
        return ProcessCluster.partitions(client, "invoices").stream()
                .mapToLong(partition -> partition.getHighWatermark())
                .sum();
    }

    private static List<String> values(ProcessCluster cluster, String topic) {
        return cluster.run("consume", topic, "--from-beginning", "--until-end")
                .assertSucceeded()
                .outText()
                .lines()
                .toList();
    }
}
