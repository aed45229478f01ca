// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaClusterView.Broker;
import dev.weir.broker.service.catalog.MetadataView;

import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData.ConfigResource;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.stream.Stream;

/// Handles `ListConfigResources` (KIP-1142): lists topics, brokers, and the groups that have
/// configuration overrides. There are no logger or client metrics resources.
record ListConfigResourcesHandler(KafkaClusterView node)
        implements KafkaApiHandler<ListConfigResourcesRequestData> {

    private static final byte LOGGER = 8;
    private static final byte CLIENT_METRICS = 16;

    private static final List<Byte> KNOWN_TYPES =
            List.of(
                    KafkaConfigResource.TOPIC,
                    KafkaConfigResource.BROKER,
                    LOGGER,
                    CLIENT_METRICS,
                    KafkaConfigResource.GROUP);

    @Override
    public void handle(ListConfigResourcesRequestData request, KafkaCall call) {
        var response = new ListConfigResourcesResponseData();
        var requested = request.resourceTypes();
        MetadataView view;
        try {
            view = node.metadata().configView(call.caller());
        } catch (ApiException denied) {
            call.respond(response.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
            return;
        }
        // Version 0 lists only client metrics resources.
        if (call.version() == 0) {
            call.respond(response);
            return;
        }
        if (!KNOWN_TYPES.containsAll(requested)) {
            call.respond(response.setErrorCode(Errors.UNSUPPORTED_VERSION.code()));
            return;
        }
        if (requested.isEmpty() || requested.contains(KafkaConfigResource.TOPIC)) {
            add(
                    response,
                    KafkaConfigResource.TOPIC,
                    view.topics().stream().map(TopicMetadata::name));
        }
        if (requested.isEmpty() || requested.contains(KafkaConfigResource.BROKER)) {
            var ids = node.brokers().stream().map(Broker::id).map(String::valueOf);
            add(response, KafkaConfigResource.BROKER, ids);
        }
        if (requested.isEmpty() || requested.contains(KafkaConfigResource.GROUP)) {
            add(response, KafkaConfigResource.GROUP, view.configuredGroups().stream());
        }
        call.respond(response);
    }

    private static void add(
            ListConfigResourcesResponseData response, byte type, Stream<String> names) {
        names.map(name -> new ConfigResource().setResourceType(type).setResourceName(name))
                .forEach(response.configResources()::add);
    }
}
