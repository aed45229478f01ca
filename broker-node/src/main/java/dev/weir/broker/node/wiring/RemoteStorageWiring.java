// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.service.remote.read.RemoteReadService;
import dev.weir.broker.service.remote.upload.RemoteLogService;
import dev.weir.broker.service.remote.upload.UploadDependencies;
import dev.weir.remote.store.StoreOperation;
import dev.weir.replica.Clocks;
import dev.weir.replica.RemoteReader;

import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Creates the services that upload and read tiered partitions, and registers their findings and
/// metrics.
final class RemoteStorageWiring {

    private RemoteStorageWiring() {}

    /// Returns the reader of the remote tier.
    static RemoteReader wire(WiringContext context) {
        var node = context.dependencies.node();
        var uploads = createUploads(context.dependencies);
        var memory = context.budgets.remoteReads();
        var reads =
                new RemoteReadService(
                        node.remoteStorage(),
                        () -> context.configs.resolver(context.metadata.image()),
                        memory,
                        context.timers,
                        uploads);
        node.problems().addSource(reads::problem);
        node.metrics()
                .gauge(NodeMetric.REMOTE_CACHE_BYTES, () -> (double) memory.chunks().usedBytes());
        node.metrics().gauge(NodeMetric.REMOTE_QUEUED_DOWNLOADS, reads::queuedDownloads);
        context.subscribe(uploads);
        context.onClose(uploads::close);
        context.onClose(reads::close);
        context.onClose(node.remoteStorage()::close);
        return reads;
    }

    private static RemoteLogService createUploads(ServiceDependencies dependencies) {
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
