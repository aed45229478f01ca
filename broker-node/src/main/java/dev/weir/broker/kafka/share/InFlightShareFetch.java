// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.LeaderHintResolver;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.TopicIdPartition;

import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Translates the partitions of one [SessionRequest] for the service, and builds the response.
///
/// A request can name a partition that another node leads. This node could serve it, but the
/// records would then cross the network twice. Unless it is a gateway, the node therefore refers
/// the client to the leader, and still applies the acknowledgements in that request. Clients
/// discard the acknowledgements that they have for a former leader, so the node then gives the
/// session's other records of the partition back to the group.
///
/// Not thread-safe: used only on the connection's event loop.
final class InFlightShareFetch {

    /// Reports the errors of partitions soon, without letting the client retry in a busy loop.
    private static final int MAX_WAIT_WITH_ERRORS_MS = 100;

    private final SessionRequest request;
    private final KafkaCall call;
    private final LeaderHintResolver leaders;
    private final MetadataView view;
    private final Map<UUID, Lookup> topics = new TreeMap<>();
    private final List<Acknowledgement> acknowledgements = new ArrayList<>();
    private final SortedMap<TopicIdPartition, PartitionData> entries = new TreeMap<>();
    private final SortedSet<TopicIdPartition> demanded = new TreeSet<>();
    private final ShareFetchResponseData response = new ShareFetchResponseData();

    /// A topic that the caller may read, or null and the reason.
    private record Lookup(@Nullable TopicMetadata topic, Errors error) {}

    InFlightShareFetch(SessionRequest request, KafkaCall call, LeaderHintResolver leaders) {
        this.request = request;
        this.call = call;
        this.leaders = leaders;
        this.view = leaders.node().metadata().view(call.caller());
    }

    /// Returns the valid parts of the request, and keeps the errors of the others for the response.
    ShareSession.Request toServiceRequest(SortedSet<TopicIdPartition> sessionPartitions) {
        request.acknowledgements().forEach(this::addAcknowledgements);
        var abandoned = new TreeSet<TopicIdPartition>();
        for (var id : request.forgotten()) {
            if (check(id) == Errors.NOT_LEADER_OR_FOLLOWER) {
                abandoned.add(id);
            }
        }
        var limits = request.limits();
        // A client could not acknowledge records on a connection that is about to close.
        if (limits.maxRecords() == 0 || call.isStopping()) {
            return new ShareSession.Request(acknowledgements, abandoned, ShareDemand.NONE, 0);
        }

        for (var id : sessionPartitions) {
            var error = check(id);
            if (error == Errors.NONE) {
                demanded.add(id);
            } else {
                fail(id, error);
            }
            if (error == Errors.NOT_LEADER_OR_FOLLOWER) {
                abandoned.add(id);
                addLeaderHint(id);
            }
        }
        // As in Kafka, a fetch of 0 bytes gets no records. It still waits, to avoid a busy loop.
        var demand =
                new ShareDemand(
                        Collections.emptySortedSet(),
                        limits.maxBytes() == 0 ? Collections.emptySortedSet() : demanded,
                        limits.maxRecords(),
                        limits.maxBytes(),
                        limits.completesBatch());
        boolean hasErrors = demanded.size() < sessionPartitions.size();
        int waitMs =
                hasErrors
                        ? Math.min(limits.maxWaitMs(), MAX_WAIT_WITH_ERRORS_MS)
                        : limits.maxWaitMs();
        return new ShareSession.Request(acknowledgements, abandoned, demand, waitMs);
    }

    private void addAcknowledgements(TopicIdPartition id, PartitionAcknowledgements requested) {
        // Clients regard an acknowledgement as failed if the response omits its partition.
        var entry = entry(id);
        var error = check(id);
        if (error != Errors.NONE && error != Errors.NOT_LEADER_OR_FOLLOWER) {
            entry.setAcknowledgeErrorCode(error.code());
        } else {
            requested
                    .failure()
                    .ifPresentOrElse(
                            failure -> refuse(id, failure),
                            () -> acknowledgements.addAll(requested.ranges()));
        }
    }

    /// Returns why this node does not deliver a partition's records, or `NONE`.
    private Errors check(TopicIdPartition id) {
        var lookup = topics.computeIfAbsent(id.topicId(), this::lookUp);
        var topic = lookup.topic();
        if (topic == null) {
            return lookup.error();
        }
        var state = topic.partition(id.partition()).orElse(null);
        if (state == null) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        var node = leaders.node();
        return node.isGateway() || state.leader().orElse(-1) == node.nodeId()
                ? Errors.NONE
                : Errors.NOT_LEADER_OR_FOLLOWER;
    }

    private Lookup lookUp(UUID topicId) {
        try {
            return new Lookup(view.readableTopic(new RequestedTopic.ById(topicId)), Errors.NONE);
        } catch (ApiException e) {
            return new Lookup(null, KafkaErrors.ofLookup(e.error()));
        }
    }

    private void addLeaderHint(TopicIdPartition id) {
        var leader =
                view.findTopic(id.topicId())
                        .map(
                                topic ->
                                        new ResolvedTopic(
                                                topic.topicId(),
                                                topic.name(),
                                                topic.partitions().size()))
                        .flatMap(topic -> leaders.find(topic, id.partition()))
                        .orElse(null);
        if (leader == null) {
            return;
        }
        entry(id).currentLeader().setLeaderId(leader.nodeId()).setLeaderEpoch(leader.epoch());
        if (response.nodeEndpoints().find(leader.nodeId()) == null) {
            response.nodeEndpoints()
                    .add(
                            new NodeEndpoint()
                                    .setNodeId(leader.nodeId())
                                    .setHost(leader.endpoint().host())
                                    .setPort(leader.endpoint().port())
                                    .setRack(leader.rack().orElse(null)));
        }
    }

    /// Returns the response, which lists the partitions with records, acknowledgements or errors.
    ShareFetchResponseData toResponse(ShareSession.Response result) {
        result.acknowledgementErrors()
                .forEach(
                        (index, error) ->
                                refuse(
                                        acknowledgements.get(index).partition(),
                                        ShareFailure.ofEntry(error)));
        result.unavailable().ifPresent(this::failDemanded);
        result.partitionErrors().forEach((id, error) -> fail(id, KafkaErrors.ofLookup(error)));
        for (var delivery : result.deliveries()) {
            entry(delivery.partition())
                    .setRecords(MemoryRecords.readableRecords(concatenate(delivery.batches())))
                    .setAcquiredRecords(
                            delivery.ranges().stream().map(InFlightShareFetch::acquired).toList());
        }
        ShareFetchableTopicResponse topic = null;
        for (var entry : entries.entrySet()) {
            var topicId = KafkaUuids.toKafka(entry.getKey().topicId());
            if (topic == null || !topic.topicId().equals(topicId)) {
                topic = new ShareFetchableTopicResponse().setTopicId(topicId);
                response.responses().add(topic);
            }
            topic.partitions().add(entry.getValue());
        }
        return response.setAcquisitionLockTimeoutMs(result.lockDurationMs());
    }

    /// Kafka's Java consumer retries this code, whereas one about a coordinator makes it throw.
    private void failDemanded(ApiError cause) {
        for (var id : demanded) {
            fail(id, Errors.KAFKA_STORAGE_ERROR).setErrorMessage(cause.message());
        }
    }

    /// Sets a partition's error and marks its leader as unknown. With the field's default value,
    /// franz-go would send all further fetches of the partition to a node with the id 0.
    private PartitionData fail(TopicIdPartition id, Errors error) {
        var entry = entry(id);
        entry.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
        return entry.setErrorCode(error.code());
    }

    private void refuse(TopicIdPartition id, ShareFailure failure) {
        entry(id)
                .setAcknowledgeErrorCode(failure.code())
                .setAcknowledgeErrorMessage(failure.message());
    }

    private PartitionData entry(TopicIdPartition id) {
        return entries.computeIfAbsent(
                id,
                _ ->
                        new PartitionData()
                                .setPartitionIndex(id.partition())
                                .setRecords(MemoryRecords.EMPTY));
    }

    private static AcquiredRecords acquired(AcquiredRange range) {
        return new AcquiredRecords()
                .setFirstOffset(range.firstOffset())
                .setLastOffset(range.lastOffset())
                .setDeliveryCount((short) Math.min(range.deliveryCount(), Short.MAX_VALUE));
    }

    private static ByteBuffer concatenate(List<ByteBuffer> batches) {
        if (batches.size() == 1) {
            return batches.getFirst().slice();
        }
        var all = ByteBuffer.allocate(batches.stream().mapToInt(ByteBuffer::remaining).sum());
        batches.forEach(all::put);
        return all.flip();
    }
}
