// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.service.remote.upload.RemoteLogService;
import dev.weir.broker.service.remote.upload.UploadDependencies;
import dev.weir.remote.store.StoreOperation;
import dev.weir.replica.Clocks;

import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Creates the service that uploads tiered partitions, and registers its findings and metrics.
final class UploadWiring {

    private UploadWiring() {}

    /// Returns the service, which the caller subscribes to the metadata and closes.
    static RemoteLogService create(ServiceWiring.Dependencies dependencies) {
        var node = dependencies.node();
        var data = dependencies.storage();
        var service =
                new RemoteLogService(
                        new UploadDependencies(
                                node.config().nodeId(),
                                Map.copyOf(node.config().dynamicDefaults()),
                                dependencies.metadata(),
                                data.partitions(),
                                List.copyOf(data.paths().values()),
                                node.remoteStorage(),
                                node.budgets().uploads(),
                                node.budgets().uploadJobs(),
                                Clocks.SYSTEM.withExpiryGuard(data.clock()::mayExpire)));
        for (var code : RemoteLogService.HEALTH_CODES) {
            node.problems().addSource(() -> service.problem(code));
        }
        var metrics = node.metrics();
        var store = node.remoteStorage().store();
        metrics.gauge(
                NodeMetric.REMOTE_UPLOAD_BACKLOG, () -> (double) service.sizes().backlogBytes());
        metrics.gauge(NodeMetric.REMOTE_LOG_SIZE, () -> (double) service.sizes().remoteBytes());
        metrics.gauge(NodeMetric.REMOTE_LOCAL_SIZE, () -> (double) service.sizes().localBytes());
        metrics.count(NodeMetric.REMOTE_UPLOADED, store::writtenBytes);
        for (var operation : StoreOperation.values()) {
            var name = operation.name().toLowerCase(Locale.ROOT);
            metrics.count(
                    NodeMetric.REMOTE_REQUESTS, "operation", name, () -> store.requests(operation));
            metrics.count(
                    NodeMetric.REMOTE_FAILURES, "operation", name, () -> store.failures(operation));
        }
        return service;
    }
}
