// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestNode;
import dev.weir.broker.metrics.RefusalCause;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.WeirClient;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// A single node with `tls.dir`, its certificate authority and a super user.
final class TlsNode implements AutoCloseable {
    final TestCertificates authority = new TestCertificates();
    final Path tlsDir;
    final Path adminDir;
    final TlsPeer admin;
    final TestNode node;

    TlsNode(Path directory, Map<String, String> overrides) {
        tlsDir = authority.node(directory.resolve("tls"), 1);
        adminDir = authority.superUser(directory.resolve("admin"));
        admin = new TlsPeer(adminDir);
        var settings = new HashMap<>(overrides);
        settings.put("tls.dir", tlsDir.toString());
        node = TestNode.start(directory, settings);
    }

    WeirClient client() {
        return WeirClient.connect(ConnectionConfig.of("127.0.0.1:" + port()).withTls(adminDir));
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
        long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TlsPeer.TIMEOUT_MS);
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - endNs)
                    .withFailMessage(
                            () ->
                                    "timed out with "
                                            + node.node()
                                                    .scrapeMetrics()
                                                    .lines()
                                                    .filter(
                                                            line ->
                                                                    line.matches(
                                                                            "weir_(tls|connections_refused).*[1-9].*"))
                                                    .toList())
                    .isNegative();
            java.util.concurrent.locks.LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }

    @Override
    public void close() {
        node.close();
    }
}
