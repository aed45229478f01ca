// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.TopicKey;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.name.TopicName;
import dev.weir.metadata.record.PartitionState;

import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// Topics with their partitions, a page at a time, by name.
public final class DescribeTopicPartitionsHandler
        implements Handler<DescribeTopicPartitionsRequestData> {

    /// As many as Kafka's brokers put into an answer.
    private static final int PARTITIONS_MAX = 2_000;

    private final NodeView node;
    private final Access access;

    public DescribeTopicPartitionsHandler(NodeView node, Access access) {
        this.node = node;
        this.access = access;
    }

    @Override
    public void handle(DescribeTopicPartitionsRequestData request, Call call) {
        var image = node.image();
        var answer = new DescribeTopicPartitionsResponseData();
        int left = Math.clamp(request.responsePartitionLimit(), 1, PARTITIONS_MAX);
        var cursor = request.cursor();
        var names = names(request, image, call);
        if (cursor != null
                && (cursor.partitionIndex() < 0
                        || (!request.topics().isEmpty() && !names.contains(cursor.topicName())))) {
            for (var topic : request.topics()) {
                answer.topics()
                        .add(
                                new DescribeTopicPartitionsResponseTopic()
                                        .setName(topic.name())
                                        .setErrorCode(Errors.INVALID_REQUEST.code()));
            }
            call.answer(answer);
            return;
        }
        for (var name : names) {
            int from = 0;
            if (cursor != null) {
                int order = name.compareTo(cursor.topicName());
                if (order < 0) {
                    continue;
                }
                from = order == 0 ? Math.min(cursor.partitionIndex(), count(image, name)) : 0;
            }
            if (left == 0) {
                answer.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(0));
                break;
            }
            var topic = topic(image, name, from, left, call);
            answer.topics().add(topic);
            left -= topic.partitions().size();
            int next = from + topic.partitions().size();
            if (left == 0 && next < count(image, name)) {
                answer.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(next));
                break;
            }
        }
        call.answer(answer);
    }

    private SortedSet<String> names(
            DescribeTopicPartitionsRequestData request, ClusterImage image, Call call) {
        var names = new TreeSet<String>();
        if (request.topics().isEmpty()) {
            image.topics().all().stream()
                    .map(TopicImage::name)
                    .filter(name -> access.mayDescribeTopic(call.caller(), name))
                    .forEach(names::add);
        } else {
            request.topics().stream().map(TopicRequest::name).forEach(names::add);
        }
        return names;
    }

    private static int count(ClusterImage image, String name) {
        return image.topics().topic(name).map(topic -> topic.partitions().size()).orElse(0);
    }

    private DescribeTopicPartitionsResponseTopic topic(
            ClusterImage image, String name, int from, int most, Call call) {
        var answer =
                new DescribeTopicPartitionsResponseTopic()
                        .setName(name)
                        .setIsInternal(TopicName.isInternal(name))
                        .setTopicAuthorizedOperations(
                                Permissions.ofTopic(access, call.caller(), name));
        try {
            var topic =
                    access.topic(
                            image, new TopicKey.ByName(name), call.caller(), Operation.DESCRIBE);
            answer.setTopicId(Ids.kafka(topic.topicId()));
            int end = Math.min(topic.partitions().size(), from + most);
            for (int number = from; number < end; number++) {
                answer.partitions().add(partition(number, topic.partitions().get(number)));
            }
        } catch (ApiException e) {
            answer.setErrorCode(KafkaErrors.of(e.error().reason()).code());
        }
        return answer;
    }

    private DescribeTopicPartitionsResponsePartition partition(int number, PartitionState state) {
        var view = node.partition(state);
        return new DescribeTopicPartitionsResponsePartition()
                .setErrorCode(view.error().code())
                .setPartitionIndex(number)
                .setLeaderId(view.leader())
                .setLeaderEpoch(view.leaderEpoch())
                .setReplicaNodes(view.replicas())
                .setIsrNodes(view.isr())
                .setEligibleLeaderReplicas(node.shown(state.elr()))
                .setLastKnownElr(List.of())
                .setOfflineReplicas(view.offline());
    }
}
