// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.Membership;
import dev.weir.api.v1.MetadataChange;
import dev.weir.api.v1.MetadataImage;
import dev.weir.api.v1.PartitionChange;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ScopedConfig;
import dev.weir.api.v1.TopicImage;
import dev.weir.cli.output.ProtoJsonConverter;

import org.junit.jupiter.api.Test;

import java.util.HexFormat;

/// Tests the text and JSON forms in which the CLI prints cluster metadata and its changes.
class MetadataTextRendererTest {

    private static final ByteString ID =
            ByteString.copyFrom(HexFormat.of().parseHex("00000000000000030000000000000004"));

    private static final TopicImage TOPIC =
            TopicImage.newBuilder()
                    .setName("orders")
                    .setId(ID)
                    .addPartitions(PartitionDescription.newBuilder().setLeader(1).addReplicas(1))
                    .build();

    private static String change(MetadataChange.Builder change) {
        return MetadataTextRenderer.change(change.build());
    }

    private static MetadataChange.Builder any() {
        return MetadataChange.newBuilder();
    }

    @Test
    void describesChanges() {
        assertThat(change(any().setTopicCreated(TOPIC)))
                .isEqualTo("topic orders created, 1 partition");
        assertThat(
                        change(
                                any().setPartitionChanged(
                                                PartitionChange.newBuilder()
                                                        .setTopic("orders")
                                                        .setPartition(
                                                                PartitionDescription.newBuilder()
                                                                        .setPartition(2)))))
                .isEqualTo(
                        "topic orders, partition 2: leader none, epoch 0, replicas [], in sync []");
        assertThat(change(any().setBrokerChanged(BrokerDescription.newBuilder().setFenced(true))))
                .endsWith("fenced");
        var config = ScopedConfig.newBuilder().setScope("topic/orders").setName("retention.ms");
        assertThat(change(any().setConfigChanged(config)))
                .isEqualTo("topic/orders: retention.ms reset to its default");
        assertThat(change(any().setConfigChanged(config.setValue("5"))))
                .isEqualTo("topic/orders: retention.ms=5");
    }

    @Test
    void showsTargetReplicasAndMembership() {
        var partition = PartitionDescription.newBuilder().addTargetReplicas(4);
        var broker =
                BrokerDescription.newBuilder().setMembership(Membership.MEMBERSHIP_DECOMMISSIONING);

        assertThat(
                        change(
                                any().setPartitionChanged(
                                                PartitionChange.newBuilder()
                                                        .setPartition(partition))))
                .endsWith(", target replicas [4]");
        assertThat(change(any().setBrokerChanged(broker))).endsWith("serving, decommissioning");
    }

    @Test
    void formatsEveryKindOfChange() {
        for (var field : MetadataChange.getDescriptor().getFields()) {
            var one = any();
            one.setField(
                    field,
                    switch (field.getJavaType()) {
                        case MESSAGE -> one.newBuilderForField(field).build();
                        case INT -> 7;
                        case LONG -> 7L;
                        default -> throw new AssertionError(field);
                    });

            assertThat(change(one))
                    .as(field.getName())
                    .isNotBlank()
                    .doesNotContain("unknown change type");
        }
    }

    @Test
    void jsonHasNumbersHexIdsAndAllFields() {
        var image = MetadataImage.newBuilder().setNextProducerId(1L << 40).addTopics(TOPIC).build();

        assertThat(ProtoJsonConverter.of(image).toString())
                .contains(
                        "\"nextProducerId\":1099511627776",
                        "\"id\":\"00000000000000030000000000000004\"",
                        "\"partition\":0,\"leader\":1",
                        "\"highWatermark\":null",
                        "\"brokers\":[]",
                        "\"activation\":null");
        assertThat(ProtoJsonConverter.of(any().setBrokerRemoved(3).build()))
                .hasToString("{\"brokerRemoved\":3}");
    }
}
