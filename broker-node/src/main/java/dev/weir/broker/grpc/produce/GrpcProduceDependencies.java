// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.broker.cluster.routing.PartitionCountNotifier;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.time.Scheduler;

import java.util.concurrent.Executor;

/// The dependencies and limits shared by a node's gRPC produce streams and `Append` calls.
///
/// @param dispatcher passes requests to the partitions
/// @param partitionCounts notifies producers of topics' partition counts
/// @param workers a bounded pool that encodes and compresses structured records
/// @param timers runs idle timeouts
public record GrpcProduceDependencies(
        ProduceRequestDispatcher dispatcher,
        PartitionCountNotifier partitionCounts,
        RequestResources resources,
        Executor workers,
        Scheduler timers,
        OpenStreamRegistry streams) {

    ProduceSession newSession(RequestContext caller) {
        return dispatcher.produceService().openSession(caller);
    }

    ApiLimits limits(RequestContext caller) {
        return resources.limits(caller);
    }

    MemoryBudget budget(RequestContext caller) {
        return resources.memory(caller).produce().forOwner(caller.owner());
    }

    RequestMeters meters(RequestContext caller) {
        return resources.meters(caller);
    }
}
