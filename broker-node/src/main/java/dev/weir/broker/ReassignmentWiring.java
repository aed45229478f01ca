// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.admin.CommandSubmitter;
import dev.weir.broker.admin.VoterChangeService;
import dev.weir.broker.grpc.admin.RemoteUsageSource;
import dev.weir.broker.reassignment.ClusterUsageCollector;
import dev.weir.broker.reassignment.DecommissionService;
import dev.weir.broker.reassignment.JoinBalancer;
import dev.weir.broker.reassignment.LocalUsageSource;
import dev.weir.broker.reassignment.NodeUsageSource;
import dev.weir.broker.reassignment.ReassignmentService;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.status.OutageStartTracker;
import dev.weir.mailbox.StreamTimer;

import java.util.concurrent.Executor;

/// Creates the services that move replicas between nodes.
///
/// @param localUsage serves the requests of other nodes for this node's disk space
/// @param joinBalancer must be subscribed to metadata changes by the caller
record ReassignmentWiring(
        ReassignmentService reassignments,
        DecommissionService decommissions,
        NodeUsageSource localUsage,
        JoinBalancer joinBalancer) {
    /// @param planners the threads that compute plans
    static ReassignmentWiring of(
            ServiceWiring.Dependencies dependencies,
            AccessControl access,
            VoterChangeService voters,
            OutageStartTracker outages,
            Executor planners,
            StreamTimer timers) {
        int self = dependencies.identity().nodeId();
        var local = new LocalUsageSource(dependencies.partitions(), dependencies.directories());
        var collector =
                new ClusterUsageCollector(
                        node ->
                                node == self
                                        ? local
                                        : new RemoteUsageSource(
                                                dependencies.peers(),
                                                RequestContext.ofNode(self),
                                                node),
                        outages,
                        planners);
        var submitter =
                new CommandSubmitter(dependencies.metadata(), dependencies.assignedOffset());
        return new ReassignmentWiring(
                new ReassignmentService(access, submitter, collector),
                new DecommissionService(access, submitter, collector, voters),
                local,
                new JoinBalancer(submitter, collector, timers));
    }
}
