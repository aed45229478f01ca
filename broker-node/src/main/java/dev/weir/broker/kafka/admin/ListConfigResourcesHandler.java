// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaClusterView.Broker;
import dev.weir.broker.security.AccessControl;
import dev.weir.metadata.image.TopicImage;

import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData.ConfigResource;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.stream.Stream;

/// Handles `ListConfigResources` (KIP-1142): lists topics, brokers, and the groups that have
/// configuration overrides. There are no logger or client metrics resources.
public final class ListConfigResourcesHandler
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

    private final KafkaClusterView node;
    private final AccessControl access;

    public ListConfigResourcesHandler(KafkaClusterView node, AccessControl access) {
        this.node = node;
        this.access = access;
    }

    @Override
    public void handle(ListConfigResourcesRequestData request, KafkaCall call) {
        var response = new ListConfigResourcesResponseData();
        var requested = request.resourceTypes();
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
            var names =
                    node.image().topics().all().stream()
                            .map(TopicImage::name)
                            .filter(name -> access.mayDescribeTopic(call.caller(), name));
            add(response, KafkaConfigResource.TOPIC, names);
        }
        if (requested.isEmpty() || requested.contains(KafkaConfigResource.BROKER)) {
            var ids = node.brokers().stream().map(Broker::id).map(String::valueOf);
            add(response, KafkaConfigResource.BROKER, ids);
        }
        if (requested.isEmpty() || requested.contains(KafkaConfigResource.GROUP)) {
            var names =
                    node.image().configs().groups().stream()
                            .filter(name -> access.mayDescribeGroup(call.caller(), name));
            add(response, KafkaConfigResource.GROUP, names);
        }
        call.respond(response);
    }

    private static void add(
            ListConfigResourcesResponseData response, byte type, Stream<String> names) {
        names.forEach(
                name ->
                        response.configResources()
                                .add(
                                        new ConfigResource()
                                                .setResourceType(type)
                                                .setResourceName(name)));
    }
}
