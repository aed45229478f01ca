// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import dev.weir.broker.cluster.overload.GcMonitor;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.metadata.AppliedOffsetTracker;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.security.tls.CertificateMonitor;
import dev.weir.broker.foundation.security.tls.NodeTls;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.memory.NodeBudgets;
import dev.weir.broker.node.ShutdownSequence.Component;
import dev.weir.broker.service.audit.AuditRecorder;
import dev.weir.broker.service.remote.RemoteStorage;
import dev.weir.metadata.HaltCallback;

import org.jspecify.annotations.Nullable;

/// The configuration of a node, and the registries that all phases of its startup share.
///
/// Every field except `shutdown` is thread-safe.
///
/// @param halt called on a fatal error after which the node must not continue
/// @param tls the node's certificates; null without `tls.dir`
/// @param assignedOffset tracks the offset up to which metadata changes have been applied to this
///   node's replicas
/// @param problems collects this node's problems, which appear in the cluster's health report
/// @param resourceUsage the registry in which every limited resource registers
/// @param shutdown receives each component as soon as it is open, so that it is also closed if a
///   later step of the startup fails
public record NodeContext(
        BrokerConfig config,
        HaltCallback halt,
        @Nullable NodeTls tls,
        AuditRecorder audit,
        NodeReadiness readiness,
        NodeMetrics metrics,
        AppliedOffsetTracker assignedOffset,
        NodeProblemRegistry problems,
        ResourceUsageRegistry resourceUsage,
        GcMonitor gc,
        NodeBudgets budgets,
        RemoteStorage remoteStorage,
        ShutdownSequence shutdown) {

    /// Loads the certificates and divides the memory into budgets.
    public static NodeContext create(BrokerConfig config, HaltCallback halt) {
        var metrics = new NodeMetrics();
        var resourceUsage = new ResourceUsageRegistry();
        var gc = new GcMonitor();
        var tls = config.find(BrokerConfigKey.TLS_DIR) == null ? null : NodeTls.load(config);
        var budgets =
                MemoryLimits.of(config)
                        .createBudgets(ComponentConfigs.maxGrpcMessageBytes(config), resourceUsage);
        return new NodeContext(
                config,
                halt,
                tls,
                new AuditRecorder(config.nodeId()),
                new NodeReadiness(),
                metrics,
                new AppliedOffsetTracker(),
                new NodeProblemRegistry(),
                resourceUsage,
                gc,
                budgets,
                new RemoteStorage(config.get(BrokerConfigKey.REMOTE_STORAGE_FILE_ENABLE)),
                new ShutdownSequence());
    }

    /// Starts to reload the certificates and to check their expiry, if the node uses TLS.
    public void monitorCertificates() {
        if (tls != null) {
            var monitor = CertificateMonitor.start(tls, config, metrics, problems);
            shutdown.add(Component.CERTIFICATES, monitor::close);
        }
    }
}
