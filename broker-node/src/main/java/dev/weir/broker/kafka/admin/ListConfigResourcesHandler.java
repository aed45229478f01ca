// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.kafka.NodeView.Broker;
import dev.weir.broker.security.Access;
import dev.weir.metadata.image.TopicImage;

import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData.ConfigResource;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.stream.Stream;

/// Lists topics, brokers, and the groups that have a configuration of their own (KIP-1142). There
/// are no logger or client metrics resources.
public final class ListConfigResourcesHandler implements Handler<ListConfigResourcesRequestData> {

    private static final byte LOGGER = 8;
    private static final byte CLIENT_METRICS = 16;

    private static final List<Byte> KNOWN =
            List.of(
                    ConfigTarget.TOPIC,
                    ConfigTarget.BROKER,
                    LOGGER,
                    CLIENT_METRICS,
                    ConfigTarget.GROUP);

    private final NodeView node;
    private final Access access;

    public ListConfigResourcesHandler(NodeView node, Access access) {
        this.node = node;
        this.access = access;
    }

    @Override
    public void handle(ListConfigResourcesRequestData request, Call call) {
        var response = new ListConfigResourcesResponseData();
        var asked = request.resourceTypes();
        // The first version knows of clients' metrics alone.
        if (call.version() == 0) {
            call.answer(response);
            return;
        }
        if (!KNOWN.containsAll(asked)) {
            call.answer(response.setErrorCode(Errors.UNSUPPORTED_VERSION.code()));
            return;
        }
        if (asked.isEmpty() || asked.contains(ConfigTarget.TOPIC)) {
            var names =
                    node.image().topics().all().stream()
                            .map(TopicImage::name)
                            .filter(name -> access.mayDescribeTopic(call.caller(), name));
            add(response, ConfigTarget.TOPIC, names);
        }
        if (asked.isEmpty() || asked.contains(ConfigTarget.BROKER)) {
            var ids = node.brokers().stream().map(Broker::id).map(String::valueOf);
            add(response, ConfigTarget.BROKER, ids);
        }
        if (asked.isEmpty() || asked.contains(ConfigTarget.GROUP)) {
            var names =
                    node.image().configs().groups().stream()
                            .filter(name -> access.mayDescribeGroup(call.caller(), name));
            add(response, ConfigTarget.GROUP, names);
        }
        call.answer(response);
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
