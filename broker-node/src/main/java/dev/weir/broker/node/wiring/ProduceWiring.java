// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.grpc.produce.GrpcProduceDependencies;
import dev.weir.broker.grpc.produce.ProduceGrpcHandler;
import dev.weir.broker.grpc.produce.ProduceRequestDispatcher;
import dev.weir.broker.grpc.produce.ProtoRecordBatchEncoder;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.produce.ProducerIdService;
import dev.weir.broker.service.produce.encoding.JsonRecordEncoder;
import dev.weir.broker.service.produce.validation.SchemaValidator;
import dev.weir.broker.service.produce.wire.UpstreamProduceStream;
import dev.weir.time.Clock;

/// Creates the services that append records and assign producer ids, and their gRPC handler.
record ProduceWiring(ProduceService service, ProducerIdService producerIds) {

    static ProduceWiring wire(WiringContext context, SchemaWiring schemas) {
        var producerIds =
                new ProducerIdService(
                        context.dependencies.producerIds(),
                        context.metadata::image,
                        context.access);
        var validator =
                new SchemaValidator(
                        context.metadata::image,
                        schemas.resolver(),
                        topic -> context.maxMessageBytes(topic.topicId()));
        var service =
                new ProduceService(
                        context.resolver,
                        context.router,
                        UpstreamProduceStream.Connector.of(context.peers),
                        context.resources,
                        validator,
                        new JsonRecordEncoder(schemas.resolver(), context.resources));
        // The partition enforces a lower topic limit itself, after compression.
        var encoder =
                new ProtoRecordBatchEncoder(
                        topic ->
                                Math.max(
                                        context.limits.maxBatchBytes(),
                                        context.maxMessageBytes(topic.topicId())),
                        Clock.SYSTEM);
        var produce =
                new GrpcProduceDependencies(
                        new ProduceRequestDispatcher(service, encoder),
                        context.partitionCounts,
                        context.resources,
                        context.workers,
                        context.timers,
                        context.streams);
        context.serveToAll(
                StreamMarshallerBindings.bind(new ProduceGrpcHandler(produce, producerIds)));
        return new ProduceWiring(service, producerIds);
    }
}
