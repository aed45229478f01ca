// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.grpc.status.AuditGrpcHandler;
import dev.weir.broker.service.audit.AuditService;
import dev.weir.broker.service.audit.AuditTopic;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.produce.ProduceService;

/// Creates the writer of the audit log, and the service and gRPC handler that search it.
final class AuditWiring {

    private AuditWiring() {}

    static AuditTopic wire(WiringContext context, ProduceService produce, FetchService fetch) {
        var audit = new AuditService(context.metadata, context.access, fetch, context.resources);
        context.serveToClients(new AuditGrpcHandler(audit, context.calls("status")).bindService());
        return new AuditTopic(context.nodeId, context.submitter, produce);
    }
}
