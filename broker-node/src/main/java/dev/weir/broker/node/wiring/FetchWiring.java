// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.grpc.fetch.FetchGrpcHandler;
import dev.weir.broker.service.fetch.FetchService;

/// Creates the service that reads records, and its gRPC handler.
final class FetchWiring {

    private FetchWiring() {}

    static FetchService wire(WiringContext context, SchemaWiring schemas) {
        var fetch =
                new FetchService(
                        context.resolver,
                        context.access,
                        context.router,
                        context.peers,
                        context.partitionCounts,
                        context.resources,
                        context.budgets.subscriptions(),
                        context.workers,
                        context.timers,
                        context.streams,
                        schemas.decoders());
        context.serveToAll(
                StreamMarshallerBindings.bind(new FetchGrpcHandler(fetch, context.resources)));
        return fetch;
    }
}
