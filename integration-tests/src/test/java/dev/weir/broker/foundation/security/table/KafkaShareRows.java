// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import static dev.weir.broker.foundation.security.table.Row.Trait.LISTS_TOPICS;
import static dev.weir.broker.foundation.security.table.Row.Trait.ROUTED;

import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

import java.util.List;
import java.util.Set;
import java.util.function.Function;

/// The part of [KafkaRows] for the APIs of share groups.
record KafkaShareRows(SecretTopicCluster cluster) {

    private static final String MEMBER = "member";

    List<Row> all() {
        return List.of(
                row(KafkaApi.SHARE_GROUP_HEARTBEAT, s -> List.of(join(s))),
                row(KafkaApi.SHARE_GROUP_DESCRIBE, _ -> List.of(describe())).with(LISTS_TOPICS),
                row(KafkaApi.SHARE_FETCH, s -> List.of(fetch(s))),
                row(KafkaApi.SHARE_ACKNOWLEDGE, s -> List.of(openSession(), acknowledge(s))),
                row(KafkaApi.DESCRIBE_SHARE_GROUP_OFFSETS, s -> List.of(describeOffsets(s))),
                row(KafkaApi.DESCRIBE_SHARE_GROUP_OFFSETS, _ -> List.of(describeAllOffsets()))
                        .with(LISTS_TOPICS),
                row(KafkaApi.ALTER_SHARE_GROUP_OFFSETS, s -> List.of(alterOffsets(s))),
                row(KafkaApi.DELETE_SHARE_GROUP_OFFSETS, s -> List.of(deleteOffsets(s))));
    }

    private static Row row(KafkaApi api, Function<Row.Subject, List<?>> requests) {
        return new Row(api.name(), requests, api.maxVersion(), "", Set.of(ROUTED));
    }

    private static ApiMessage join(Row.Subject subject) {
        return new ShareGroupHeartbeatRequestData()
                .setGroupId(subject.group())
                .setMemberId(MEMBER)
                .setSubscribedTopicNames(List.of(subject.topic()));
    }

    private ApiMessage describe() {
        return new ShareGroupDescribeRequestData().setGroupIds(List.of(cluster.activeShareGroup));
    }

    private ShareFetchRequestData openSession() {
        return new ShareFetchRequestData().setGroupId(cluster.activeShareGroup).setMemberId(MEMBER);
    }

    private ApiMessage fetch(Row.Subject subject) {
        var topic = new FetchTopic().setTopicId(KafkaUuids.toKafka(subject.topicId()));
        topic.partitions().add(new FetchPartition());
        var request = openSession().setMaxRecords(1);
        request.topics().add(topic);
        return request;
    }

    private ApiMessage acknowledge(Row.Subject subject) {
        var accept = new AcknowledgementBatch().setAcknowledgeTypes(List.of((byte) 1));
        var topic = new AcknowledgeTopic().setTopicId(KafkaUuids.toKafka(subject.topicId()));
        topic.partitions()
                .add(new AcknowledgePartition().setAcknowledgementBatches(List.of(accept)));
        var request =
                new ShareAcknowledgeRequestData()
                        .setGroupId(cluster.activeShareGroup)
                        .setMemberId(MEMBER)
                        .setShareSessionEpoch(-1);
        request.topics().add(topic);
        return request;
    }

    private DescribeShareGroupOffsetsRequestData describeAllOffsets() {
        var group =
                new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(cluster.activeShareGroup)
                        .setTopics(null);
        return new DescribeShareGroupOffsetsRequestData().setGroups(List.of(group));
    }

    private ApiMessage describeOffsets(Row.Subject subject) {
        var topic =
                new DescribeShareGroupOffsetsRequestTopic()
                        .setTopicName(subject.topic())
                        .setPartitions(List.of(0));
        var request = describeAllOffsets();
        request.groups().getFirst().setTopics(List.of(topic));
        return request;
    }

    private static ApiMessage alterOffsets(Row.Subject subject) {
        var request = new AlterShareGroupOffsetsRequestData().setGroupId(subject.group());
        request.topics()
                .add(
                        new AlterShareGroupOffsetsRequestTopic()
                                .setTopicName(subject.topic())
                                .setPartitions(
                                        List.of(new AlterShareGroupOffsetsRequestPartition())));
        return request;
    }

    private ApiMessage deleteOffsets(Row.Subject subject) {
        var topic = new DeleteShareGroupOffsetsRequestTopic().setTopicName(subject.topic());
        return new DeleteShareGroupOffsetsRequestData()
                .setGroupId(cluster.emptyShareGroup)
                .setTopics(List.of(topic));
    }
}
