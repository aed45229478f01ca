// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.status;

import dev.weir.api.v1.AuditEvent;
import dev.weir.api.v1.AuditEventType;
import dev.weir.api.v1.AuditServiceGrpc;
import dev.weir.api.v1.ListAuditEventsRequest;
import dev.weir.api.v1.ListAuditEventsResponse;
import dev.weir.broker.foundation.security.AuditEvent.GroupChange;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.audit.AuditEntry;
import dev.weir.broker.service.audit.AuditService;

import io.grpc.stub.StreamObserver;

/// Implements the `weir.v1.AuditService` gRPC API with [AuditService].
public final class AuditGrpcHandler extends AuditServiceGrpc.AuditServiceImplBase {
    private final AuditService service;
    private final UnaryCallExecutor calls;

    public AuditGrpcHandler(AuditService service, UnaryCallExecutor calls) {
        this.service = service;
        this.calls = calls;
    }

    @Override
    public void listAuditEvents(
            ListAuditEventsRequest request, StreamObserver<ListAuditEventsResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.list(
                                caller,
                                request.getFilter(),
                                request.hasBeforeOffset()
                                        ? request.getBeforeOffset()
                                        : Long.MAX_VALUE,
                                request.hasSinceMs() ? request.getSinceMs() : Long.MIN_VALUE,
                                request.getMax()),
                AuditGrpcHandler::response);
    }

    private static ListAuditEventsResponse response(AuditService.Page page) {
        var response = ListAuditEventsResponse.newBuilder();
        page.entries().forEach(entry -> response.addEvents(message(entry)));
        page.nextBeforeOffset().ifPresent(response::setNextBeforeOffset);
        return response.build();
    }

    private static AuditEvent message(AuditEntry entry) {
        var event = entry.event();
        var message = AuditEvent.newBuilder();
        event.change().ifPresent(change -> addChange(message, change));
        return message.setTimeMs(entry.timeMs())
                .setNodeId(entry.nodeId())
                .setType(
                        switch (event.type()) {
                            case LOGIN -> AuditEventType.AUDIT_EVENT_TYPE_LOGIN;
                            case LOGIN_FAILED -> AuditEventType.AUDIT_EVENT_TYPE_LOGIN_FAILED;
                            case DENIED -> AuditEventType.AUDIT_EVENT_TYPE_DENIED;
                            case OFFSETS_RESET -> AuditEventType.AUDIT_EVENT_TYPE_OFFSETS_RESET;
                            case GROUP_DELETED -> AuditEventType.AUDIT_EVENT_TYPE_GROUP_DELETED;
                            case SCHEMA_CHANGED -> AuditEventType.AUDIT_EVENT_TYPE_SCHEMA_CHANGED;
                        })
                .setPrincipal(event.principal())
                .setHost(event.host())
                .setProtocol(event.protocol())
                .setAction(event.action())
                .setCause(event.cause())
                .setCount(entry.count())
                .build();
    }

    private static void addChange(AuditEvent.Builder message, GroupChange change) {
        message.setGroup(change.group()).setTopic(change.topic());
        for (var each : change.offsets()) {
            var offset = message.addOffsetsBuilder().setPartition(each.partition());
            each.oldOffset().ifPresent(offset::setOldOffset);
            each.newOffset().ifPresent(offset::setNewOffset);
        }
    }
}
