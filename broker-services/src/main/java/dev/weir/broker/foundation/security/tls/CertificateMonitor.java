// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import dev.weir.address.HostPort;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.client.tls.ReloadingTls;
import dev.weir.client.tls.TlsException;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Reloads a node's certificates every second, and reports invalid files and approaching expiry in
/// the log, the metrics and the cluster's health.
///
/// It reads the files on its own thread. Thread-safe.
public final class CertificateMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateMonitor.class);
    private static final long CHECK_INTERVAL_MS = 1_000;
    private static final Duration REMINDER_INTERVAL = Duration.ofDays(1);

    /// Files are often invalid for a moment while they are copied one by one.
    private static final Duration RELOAD_GRACE = Duration.ofSeconds(30);

    private final NodeTls tls;
    private final BrokerConfig config;
    private final NodeProblemRegistry problems;
    private final Clock clock;
    private final List<ReloadingTls> directories;
    private final List<CertificateExpiry.Kind> kinds;
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("weir-tls-reload").daemon().factory());

    /// The reason why the files on disk are not in use, if they are not.
    private volatile @Nullable ReloadFailure failure;

    private final Map<CertificateExpiry.Kind, Reminder> reminders =
            new EnumMap<>(CertificateExpiry.Kind.class);

    private record ReloadFailure(String message, Instant since) {}

    private record Reminder(NodeProblem problem, Instant loggedAt) {}

    CertificateMonitor(
            NodeTls tls, BrokerConfig config, NodeProblemRegistry problems, Clock clock) {
        this.tls = tls;
        this.config = config;
        this.problems = problems;
        this.clock = clock;
        this.directories = Stream.of(tls.node(), tls.clientFacing()).distinct().toList();
        this.kinds =
                Stream.of(CertificateExpiry.Kind.values())
                        .filter(
                                kind ->
                                        kind != CertificateExpiry.Kind.CLIENT_FACING
                                                || directories.size() > 1)
                        .toList();
        directories.forEach(this::onLoaded);
        checkExpiry();
    }

    /// Logs the certificates, registers their metrics, and starts checking.
    public static CertificateMonitor start(
            NodeTls tls, BrokerConfig config, NodeMetrics metrics, NodeProblemRegistry problems) {
        var monitor = new CertificateMonitor(tls, config, problems, Clock.SYSTEM);
        metrics.gauge(NodeMetric.TLS_RELOAD_FAILING, () -> monitor.failure == null ? 0 : 1);
        for (var kind : monitor.kinds) {
            metrics.gauge(
                    NodeMetric.TLS_EXPIRY,
                    "certificate",
                    kind.label(),
                    () -> (double) monitor.expiry(kind).notAfter().getEpochSecond());
        }
        var _ =
                monitor.thread.scheduleWithFixedDelay(
                        monitor::check,
                        CHECK_INTERVAL_MS,
                        CHECK_INTERVAL_MS,
                        TimeUnit.MILLISECONDS);
        return monitor;
    }

    @Override
    public void close() {
        // An interrupt would make a read fail, which would be logged as invalid files.
        thread.shutdown();
    }

    /// Reloads the files if they have changed, and updates the reports.
    synchronized void check() {
        var errors = new ArrayList<String>();
        for (var directory : directories) {
            try {
                if (directory.reload()) {
                    onLoaded(directory);
                }
            } catch (RuntimeException e) {
                errors.add(
                        e instanceof TlsException
                                ? e.getMessage()
                                : directory.directory() + ": " + e);
            }
        }
        if (errors.isEmpty()) {
            failure = null;
            problems.clear(HealthCode.TLS_RELOAD_FAILING);
        } else {
            onReloadFailed(String.join("; ", errors));
        }
        checkExpiry();
    }

    private void onReloadFailed(String message) {
        var now = Instant.ofEpochMilli(clock.wallMs());
        var previous = failure;
        if (previous == null || !previous.message().equals(message)) {
            LOG.warn("Keeping the previous TLS certificates: {}", message);
        }
        var since = previous == null ? now : previous.since();
        failure = new ReloadFailure(message, since);
        if (!now.isBefore(since.plus(RELOAD_GRACE))) {
            problems.raise(
                    new NodeProblem(
                            HealthCode.TLS_RELOAD_FAILING,
                            "its new TLS files are not in use: " + message,
                            "Correct the files. The node still uses the previous ones, but could"
                                    + " not start with these."));
        }
    }

    private void onLoaded(ReloadingTls directory) {
        var certificate = directory.material().chain().getFirst();
        LOG.atInfo()
                .addKeyValue("directory", directory.directory())
                .addKeyValue("serial", certificate.getSerialNumber().toString(16))
                .addKeyValue("expires", certificate.getNotAfter().toInstant())
                .log("Loaded the TLS certificate");
        if (!directory.equals(tls.clientFacing())) {
            // Nodes verify each other by node id, not by host name.
            return;
        }
        Stream.of(config.advertisedAddress(), config.kafkaAdvertisedAddress())
                .filter(Objects::nonNull)
                .map(HostPort::host)
                .distinct()
                .filter(host -> !NodeCertificateChecks.covers(certificate, host))
                .forEach(
                        host ->
                                LOG.warn(
                                        "The certificate in {} does not name the advertised host"
                                            + " {}, so clients will reject it: add the host to its"
                                            + " subject alternative names",
                                        directory.directory(),
                                        host));
    }

    private void checkExpiry() {
        var now = Instant.ofEpochMilli(clock.wallMs());
        var warning = Duration.ofMillis(config.get(BrokerConfigKey.TLS_EXPIRY_WARNING_MS));
        var expiries =
                kinds.stream()
                        .map(this::expiry)
                        .sorted(Comparator.comparing(CertificateExpiry::notAfter))
                        .toList();
        for (var expiry : expiries) {
            expiry.problem(now, warning).ifPresent(problem -> remind(expiry.kind(), problem, now));
        }
        expiries.getFirst()
                .problem(now, warning)
                .ifPresentOrElse(
                        problems::raise, () -> problems.clear(HealthCode.CERTIFICATE_EXPIRING));
    }

    private void remind(CertificateExpiry.Kind kind, NodeProblem problem, Instant now) {
        var last = reminders.get(kind);
        if (last != null
                && last.problem().equals(problem)
                && now.isBefore(last.loggedAt().plus(REMINDER_INTERVAL))) {
            return;
        }
        reminders.put(kind, new Reminder(problem, now));
        (problem.severity() == Severity.BROKEN ? LOG.atError() : LOG.atWarn())
                .log("On node {}, {}. {}", config.nodeId(), problem.message(), problem.remedy());
    }

    private CertificateExpiry expiry(CertificateExpiry.Kind kind) {
        var directory =
                kind == CertificateExpiry.Kind.CLIENT_FACING ? tls.clientFacing() : tls.node();
        return CertificateExpiry.of(kind, directory.material());
    }
}
