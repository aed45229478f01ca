// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.grpc.admin.AdminGrpcHandler;
import dev.weir.broker.grpc.admin.InternalAdminGrpcHandler;
import dev.weir.broker.grpc.admin.ReassignmentGrpcHandler;
import dev.weir.broker.grpc.admin.SecurityGrpcHandler;
import dev.weir.broker.grpc.group.SkippedRecordGrpcHandler;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusService;
import dev.weir.broker.operations.diagnostics.status.OutageStartTracker;
import dev.weir.broker.operations.reassignment.ClusterUsageCollector;
import dev.weir.broker.operations.reassignment.DecommissionService;
import dev.weir.broker.operations.reassignment.JoinBalancer;
import dev.weir.broker.operations.reassignment.LocalUsageSource;
import dev.weir.broker.operations.reassignment.ReassignmentService;
import dev.weir.broker.operations.reassignment.RemainingReplicaVerifier;
import dev.weir.broker.service.admin.AdminServices;
import dev.weir.broker.service.admin.loss.SalvageService;
import dev.weir.broker.service.admin.quarantine.QuarantineService;
import dev.weir.broker.service.admin.retention.NodeStorageService;
import dev.weir.broker.service.admin.retention.RetentionChangeGuard;
import dev.weir.broker.service.admin.voters.VoterChangeService;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.broker.service.group.SkippedRecordService;
import dev.weir.broker.service.remote.attach.RemoteLogAttachService;

/// Creates the services that change topics, nodes, users and the placement of replicas, or recover
/// records, and their gRPC handlers.
record AdminWiring(AdminServices services, ReassignmentService reassignments) {

    static AdminWiring wire(
            WiringContext context,
            MetadataReadService reads,
            GroupRouter groups,
            ClusterStatusWiring status) {
        var services =
                AdminServices.of(
                        context.metadata,
                        context.dependencies.node().assignedOffset(),
                        context.access,
                        context.limits,
                        context.configs,
                        context.offsets,
                        context.resources.quotas());
        var wiring =
                new AdminWiring(
                        services,
                        wireReassignments(context, services.voters(), status.incidents()));
        wiring.wireHandlers(context, reads, groups, status.statusService());
        return wiring;
    }

    private static ReassignmentService wireReassignments(
            WiringContext context, VoterChangeService voters, OutageStartTracker outages) {
        var data = context.dependencies.storage();
        var submitter = context.submitter;
        var local = new LocalUsageSource(data.partitions(), data.paths());
        var usage =
                new ClusterUsageCollector(
                        context.nodeId, local, context.peers, outages, context.adminThreads);
        var reassignments = new ReassignmentService(context.access, submitter, usage);
        var decommissions = new DecommissionService(context.access, submitter, usage, voters);
        context.subscribe(new JoinBalancer(submitter, usage, context.timers));
        context.subscribe(
                new RemainingReplicaVerifier(
                        context.nodeId, submitter, data, context.timers, context.adminThreads));
        context.serveToClients(
                new ReassignmentGrpcHandler(reassignments, decommissions, context.calls("admin"))
                        .bindService());
        return reassignments;
    }

    private void wireHandlers(
            WiringContext context,
            MetadataReadService reads,
            GroupRouter groups,
            ClusterStatusService status) {
        int nodeId = context.nodeId;
        var metadata = context.metadata;
        var access = context.access;
        var peers = context.peers;
        var dependencies = context.dependencies;
        var data = dependencies.storage();
        var storage = new NodeStorageService(nodeId, metadata, access, peers, data);
        var quarantine =
                new QuarantineService(
                        nodeId,
                        metadata,
                        access,
                        peers,
                        data.quarantine(),
                        dependencies.retention()::checkQuarantine);
        var deletions =
                new RetentionChangeGuard(metadata, access, context.configs, services, storage);
        var salvage =
                new SalvageService(
                        nodeId, access, context.submitter, peers, data.partitions()::salvage);
        var skippedRecords = new SkippedRecordService(groups, context.offsets, peers);
        var attach =
                new RemoteLogAttachService(
                        access,
                        context.submitter,
                        context.offsets,
                        dependencies.node().remoteStorage());
        var calls = context.calls("admin");
        context.serveToClients(
                new AdminGrpcHandler(
                                calls,
                                reads,
                                services,
                                deletions,
                                context.electionPreviews,
                                salvage,
                                quarantine,
                                skippedRecords,
                                attach)
                        .bindService());
        context.serveToClients(SecurityGrpcHandler.bind(services, calls));
        context.serveToNodes(new SkippedRecordGrpcHandler(skippedRecords, calls).bindService());
        new InternalAdminGrpcHandler(
                        status,
                        reassignments,
                        context.electionPreviews,
                        storage,
                        quarantine,
                        salvage,
                        context.calls("status"),
                        calls)
                .bindServices()
                .forEach(context::serveToNodes);
    }
}
