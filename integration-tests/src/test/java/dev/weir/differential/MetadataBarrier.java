// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import org.apache.kafka.common.protocol.ApiKeys;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/// Waits until Kafka's broker has applied all metadata changes that its controller has
/// acknowledged.
///
/// The broker applies changes asynchronously but in order, and it updates its metadata cache before
/// its partitions, log configurations and coordinators. So the barrier changes a topic of its own
/// twice: when the second change is visible, everything before the first has been applied. Not
/// thread-safe.
final class MetadataBarrier implements AutoCloseable {

    private final BrokerClient kafka;
    private final String topic;
    private long value;

    MetadataBarrier(InetSocketAddress address, String topic) {
        this.kafka = new BrokerClient(address);
        this.topic = topic;
        kafka.call(
                ApiKeys.CREATE_TOPICS, 7, SequenceTopicTracker.createRequest(topic, 1, Map.of()));
    }

    void await() {
        changeAndAwait();
        changeAndAwait();
    }

    private void changeAndAwait() {
        var expected = Long.toString(++value);
        var resource =
                object(
                        "resource_type",
                        ConfigRequestGenerator.TOPIC,
                        "resource_name",
                        topic,
                        "configuration_keys",
                        list("retention.bytes"),
                        "configs",
                        list(object("name", "retention.bytes", "value", expected)));
        var body = object("resources", list(resource));
        kafka.call(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, body);
        kafka.await(
                "a configuration change of " + topic,
                () ->
                        kafka.call(ApiKeys.DESCRIBE_CONFIGS, 4, body)
                                .at("/results/0/configs/0/value")
                                .asText()
                                .equals(expected));
    }

    @Override
    public void close() {
        kafka.call(ApiKeys.DELETE_TOPICS, 5, SequenceTopicTracker.deleteRequest(List.of(topic)));
        kafka.close();
    }
}
