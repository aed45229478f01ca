// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.address.HostPort;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.service.catalog.QuorumProgressService;
import dev.weir.broker.service.catalog.QuorumProgressService.Description;
import dev.weir.metadata.quorum.QuorumStatus;

import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ListenerCollection;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;

/// Handles `DescribeQuorum` (KIP-595, KIP-836): the voters and observers of the metadata quorum
/// with their replication progress. Any node returns the leader's view.
record DescribeQuorumHandler(QuorumProgressService quorum)
        implements KafkaApiHandler<DescribeQuorumRequestData> {

    private static final String METADATA_TOPIC = "__cluster_metadata";

    private static final int FIRST_WITH_TIMESTAMPS = 1;

    /// The first version whose response includes directory ids and voter endpoints.
    private static final int FIRST_WITH_NODES = 2;

    @Override
    public void handle(DescribeQuorumRequestData request, KafkaCall call) {
        if (!isForMetadataLog(request)) {
            call.respond(unknownPartitions(request));
            return;
        }
        AdminBatch.executeOnCluster(
                call,
                () ->
                        quorum.describe(call.caller())
                                .thenApply(found -> response(found, call.version())),
                DescribeQuorumHandler::error);
    }

    private static boolean isForMetadataLog(DescribeQuorumRequestData request) {
        if (request.topics().size() != 1) {
            return false;
        }
        var topic = request.topics().getFirst();
        return topic.topicName().equals(METADATA_TOPIC)
                && topic.partitions().size() == 1
                && topic.partitions().getFirst().partitionIndex() == 0;
    }

    private static DescribeQuorumResponseData unknownPartitions(DescribeQuorumRequestData request) {
        var response = new DescribeQuorumResponseData();
        var error = Errors.UNKNOWN_TOPIC_OR_PARTITION;
        for (var topic : request.topics()) {
            var result = new TopicData().setTopicName(topic.topicName());
            for (var partition : topic.partitions()) {
                result.partitions()
                        .add(
                                new PartitionData()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setErrorCode(error.code())
                                        .setErrorMessage(
                                                "only partition 0 of "
                                                        + METADATA_TOPIC
                                                        + " has a quorum"));
            }
            response.topics().add(result);
        }
        return response;
    }

    private static DescribeQuorumResponseData error(KafkaAdminError error) {
        return new DescribeQuorumResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }

    private static DescribeQuorumResponseData response(Description quorum, short version) {
        if (quorum.leader().isEmpty()) {
            return error(
                    new KafkaAdminError(
                            Errors.REQUEST_TIMED_OUT,
                            "cannot describe the metadata quorum: no leader responded; retry, or"
                                    + " run 'weir cluster quorum' for this node's view"));
        }
        var leader = quorum.leader().get();
        var response = new DescribeQuorumResponseData().setErrorMessage(null);
        var partition =
                new PartitionData()
                        .setErrorMessage(null)
                        .setLeaderId(quorum.status().leaderId().orElseThrow())
                        .setLeaderEpoch((int) leader.term())
                        .setHighWatermark(leader.commitIndex() + 1);
        long nowMs = System.currentTimeMillis();
        for (var voter : quorum.status().voters()) {
            var state = state(quorum, voter.nodeId(), version, nowMs);
            partition.currentVoters().add(state);
            if (version >= FIRST_WITH_NODES) {
                state.setReplicaDirectoryId(KafkaUuids.toKafka(voter.directoryId()));
                response.nodes().add(node(voter));
            }
        }
        quorum.observerIds()
                .forEach(
                        nodeId -> partition.observers().add(state(quorum, nodeId, version, nowMs)));
        response.topics()
                .add(
                        new TopicData()
                                .setTopicName(METADATA_TOPIC)
                                .setPartitions(List.of(partition)));
        return response;
    }

    /// Converts an inclusive Raft index to Kafka's exclusive offset. Unknown values are -1. The
    /// time at which a lagging replica was last caught up is not tracked.
    private static ReplicaState state(Description quorum, int nodeId, short version, long nowMs) {
        var state = new ReplicaState().setReplicaId(nodeId).setLogEndOffset(-1);
        var progress = quorum.progressOf(nodeId).orElse(null);
        if (progress == null) {
            return state;
        }
        state.setLogEndOffset(progress.matchIndex() + 1);
        if (version >= FIRST_WITH_TIMESTAMPS) {
            state.setLastFetchTimestamp(nowMs - progress.contactAgeMs());
            if (progress.matchIndex() >= quorum.leader().orElseThrow().commitIndex()) {
                state.setLastCaughtUpTimestamp(state.lastFetchTimestamp());
            }
        }
        return state;
    }

    private static Node node(QuorumStatus.VoterStatus voter) {
        var address = HostPort.parse(voter.address());
        var listeners = new ListenerCollection();
        listeners.add(
                new Listener()
                        .setName("CONTROLLER")
                        .setHost(address.host())
                        .setPort(address.port()));
        return new Node().setNodeId(voter.nodeId()).setListeners(listeners);
    }
}
