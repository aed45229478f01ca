// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.record.PartitionState;

import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/// Handles `DescribeTopicPartitions` (KIP-966): returns topics and their partitions, sorted by
/// topic name and paginated with a cursor.
record DescribeTopicPartitionsHandler(KafkaClusterView node)
        implements KafkaApiHandler<DescribeTopicPartitionsRequestData> {

    /// The maximum number of partitions in a response, the same as Kafka's default.
    private static final int MAX_PARTITIONS = 2_000;

    @Override
    public void handle(DescribeTopicPartitionsRequestData request, KafkaCall call) {
        var view = node.metadata().view(call.caller());
        var unfenced = KafkaClusterView.unfenced(view);
        var response = new DescribeTopicPartitionsResponseData();
        int remaining = Math.clamp(request.responsePartitionLimit(), 1, MAX_PARTITIONS);
        var cursor = request.cursor();
        var names = names(request, view);
        if (cursor != null
                && (cursor.partitionIndex() < 0
                        || (!request.topics().isEmpty() && !names.contains(cursor.topicName())))) {
            for (var topic : request.topics()) {
                response.topics()
                        .add(
                                new DescribeTopicPartitionsResponseTopic()
                                        .setName(topic.name())
                                        .setErrorCode(Errors.INVALID_REQUEST.code()));
            }
            call.respond(response);
            return;
        }
        for (var name : names) {
            int from = 0;
            if (cursor != null) {
                int order = name.compareTo(cursor.topicName());
                if (order < 0) {
                    continue;
                }
                from = order == 0 ? Math.min(cursor.partitionIndex(), count(view, name)) : 0;
            }
            if (remaining == 0) {
                response.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(0));
                break;
            }
            var topic = topic(view, name, from, remaining, unfenced);
            response.topics().add(topic);
            remaining -= topic.partitions().size();
            int next = from + topic.partitions().size();
            if (remaining == 0 && next < count(view, name)) {
                response.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(next));
                break;
            }
        }
        call.respond(response);
    }

    private static SortedSet<String> names(
            DescribeTopicPartitionsRequestData request, MetadataView view) {
        var names = new TreeSet<String>();
        if (request.topics().isEmpty()) {
            view.topics().stream().map(TopicMetadata::name).forEach(names::add);
        } else {
            request.topics().stream().map(TopicRequest::name).forEach(names::add);
        }
        return names;
    }

    private static int count(MetadataView view, String name) {
        return view.findTopic(name).map(topic -> topic.partitions().size()).orElse(0);
    }

    private DescribeTopicPartitionsResponseTopic topic(
            MetadataView view, String name, int from, int limit, Set<Integer> unfenced) {
        var response =
                new DescribeTopicPartitionsResponseTopic()
                        .setName(name)
                        .setIsInternal(TopicNameValidator.isInternal(name))
                        .setTopicAuthorizedOperations(AuthorizedOperations.ofTopic(view, name));
        try {
            var topic = view.topic(new RequestedTopic.ByName(name));
            response.setTopicId(KafkaUuids.toKafka(topic.topicId()));
            int end = Math.min(topic.partitions().size(), from + limit);
            for (int index = from; index < end; index++) {
                response.partitions()
                        .add(partition(index, topic.partitions().get(index), unfenced));
            }
        } catch (ApiException e) {
            response.setErrorCode(KafkaErrors.of(e.error().reason()).code());
        }
        return response;
    }

    private DescribeTopicPartitionsResponsePartition partition(
            int index, PartitionState state, Set<Integer> unfenced) {
        var view = node.partition(state, unfenced);
        return new DescribeTopicPartitionsResponsePartition()
                .setErrorCode(view.error().code())
                .setPartitionIndex(index)
                .setLeaderId(view.leader())
                .setLeaderEpoch(view.leaderEpoch())
                .setReplicaNodes(view.replicas())
                .setIsrNodes(view.isr())
                .setEligibleLeaderReplicas(node.advertisedId(state.elr()))
                .setLastKnownElr(List.of())
                .setOfflineReplicas(view.offline());
    }
}
