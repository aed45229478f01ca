// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;

import org.awaitility.core.ConditionTimeoutException;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;

/// A test fixture for a single node with TLS. It holds the node's certificate authority and a super
/// user's credentials, and has assertions for refused connections and metrics.
final class TlsNode implements AutoCloseable {
    final TestCertificates authority = new TestCertificates();
    final Path tlsDir;
    final Path adminDir;
    final TlsPeer admin;
    final TestNode node;

    TlsNode(Path directory, Map<String, String> overrides) {
        var cluster = TestCluster.builder(directory).tls(authority).settings(overrides).start();
        node = cluster.member(1);
        tlsDir = node.config().get(BrokerConfigKey.TLS_DIR);
        adminDir = cluster.adminProfile();
        admin = new TlsPeer(adminDir);
    }

    WeirClient client() {
        return WeirClient.connect(ConnectionConfig.of(node.address()).withTls(adminDir));
    }

    int port() {
        return node.node().port();
    }

    /// Returns the value of the first series that starts with `prefix`, or 0.
    double metric(String prefix) {
        return metric(node, prefix);
    }

    static double metric(TestNode node, String prefix) {
        return node.node()
                .scrapeMetrics()
                .lines()
                .filter(line -> line.startsWith(prefix))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .findFirst()
                .orElse(0);
    }

    static String series(String listener, RefusalCause cause) {
        return "weir_connections_refused_total{cause=\"%s\",listener=\"%s\"}"
                .formatted(cause.label(), listener);
    }

    double refusals(RefusalCause cause) {
        return metric(series("client", cause));
    }

    /// An action of a client that the node refuses.
    interface Attempt {
        void run() throws Exception;
    }

    /// Checks that `attempt` is counted once, and that another client is served afterwards.
    void assertRefused(RefusalCause cause, Attempt attempt) throws Exception {
        assertRefused("client", cause, attempt);
    }

    void assertRefused(String listener, RefusalCause cause, Attempt attempt) throws Exception {
        var series = series(listener, cause);
        double before = metric(series);
        attempt.run();
        await(() -> metric(series) > before);
        assertThat(metric(series)).isEqualTo(before + 1);
        admin.call(port());
    }

    void await(BooleanSupplier condition) {
        try {
            Await.await("a condition on the TLS listeners")
                    .atMost(Duration.ofMillis(TlsPeer.TIMEOUT_MS))
                    .until(condition::getAsBoolean);
        } catch (ConditionTimeoutException e) {
            var metrics =
                    node.node()
                            .scrapeMetrics()
                            .lines()
                            .filter(line -> line.matches("weir_(tls|connections_refused).*[1-9].*"))
                            .toList();
            throw new AssertionError("timed out with " + metrics, e);
        }
    }

    @Override
    public void close() {
        node.close();
    }
}
