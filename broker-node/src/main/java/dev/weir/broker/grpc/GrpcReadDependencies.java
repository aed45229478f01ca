// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.limits.RequestResources;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.routing.PartitionCountNotifier;
import dev.weir.broker.routing.RequestPartitionResolver;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;

import java.util.concurrent.Executor;

/// The dependencies and limits shared by all gRPC calls and streams that read records on a node.
///
/// @param partitionCounts notifies consumers of topics' partition counts
/// @param forwarding used for partitions that other nodes lead
/// @param subscriptions limits the subscriptions of all fetch streams together
/// @param workers a bounded pool that decodes records for structured reads
/// @param timers runs idle timeouts and the timeouts of waiting reads
public record GrpcReadDependencies(
        RequestPartitionResolver router,
        PartitionCountNotifier partitionCounts,
        ForwardingResources forwarding,
        RequestResources resources,
        MemoryBudget subscriptions,
        Executor workers,
        StreamTimer timers,
        OpenStreamRegistry streams) {

    public ApiLimits limits(RequestContext caller) {
        return resources.limits(caller);
    }

    public FetchMemoryLimiter memory(RequestContext caller) {
        return resources.memory(caller).fetch();
    }

    public RequestMeters meters(RequestContext caller) {
        return resources.meters(caller);
    }
}
