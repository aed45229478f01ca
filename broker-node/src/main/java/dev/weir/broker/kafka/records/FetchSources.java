// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.Leaders;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.TopicKey;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.Partition;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.OptionalInt;

/// Finds who is to be read.
///
/// **Threading:** any thread.
record FetchSources(PartitionRouter router, Leaders leaders) {

    /// The first version that names the leader in an error response.
    private static final int LEADER_HINT_VERSION = 16;

    /// Finds the replica of a partition.
    ///
    /// @return `false` if nothing is to be read: why, or where, is said in the partition's place
    boolean find(Reading reading, FetchPoll poll) {
        var call = poll.call();
        var rack = poll.request().rackId();
        var place = reading.place();
        try {
            var name = reading.name();
            var key =
                    Uuid.ZERO_UUID.equals(name.topicId())
                            ? new TopicKey.ByName(name.topic())
                            : new TopicKey.ById(Ids.uuid(name.topicId()));
            var topic = router.topic(key, call.caller(), Operation.READ);
            int partition = PartitionRouter.partition(topic, name.partition());
            var replica = router.replica(topic, partition, OptionalInt.empty());
            var refusal = LeaderEpochs.check(replica, reading.leaderEpoch(), !rack.isEmpty());
            if (refusal != Errors.NONE) {
                place.setErrorCode(refusal.code());
                place.setAbortedTransactions(null);
                if (refusal != Errors.UNKNOWN_LEADER_EPOCH) {
                    hint(topic, place, poll.response(), call);
                }
                return false;
            }
            if (redirect(reading, replica, poll)) {
                return false;
            }
            reading.from(replica, !rack.isEmpty());
            return true;
        } catch (ApiException e) {
            place.setErrorCode(FetchErrors.known(KafkaErrors.ofLookup(e.error())).code());
            if (place.errorCode() != Errors.NOT_LEADER_OR_FOLLOWER.code()) {
                // Kafka sends an empty list for a partition that it does not know.
                place.setAbortedTransactions(List.of());
            }
            return false;
        }
    }

    /// Names a preferred read replica in the response if one in the client's rack has the offset.
    /// In-sync replicas have everything between the log start offset and the high watermark. Any
    /// other offset is for the leader to answer, because only the leader reports it as out of
    /// range.
    private boolean redirect(Reading reading, Partition replica, FetchPoll poll) {
        var redirects = poll.redirects();
        if (redirects == null || !replica.leads() || leaders.node().isGateway()) {
            return false;
        }
        var nearer = router.nearer(replica.id(), poll.request().rackId());
        var status = replica.status();
        long offset = reading.offset();
        if (nearer.isEmpty()
                || offset < status.logStartOffset()
                || offset > status.highWatermark()
                || !redirects.tryRedirect(replica.id(), offset)) {
            return false;
        }
        reading.bounds(status.highWatermark(), status.logStartOffset());
        reading.place().setPreferredReadReplica(nearer.get().nodeId());
        return true;
    }

    private void hint(
            TopicImage topic, PartitionData place, FetchResponseData response, Call call) {
        if (call.version() < LEADER_HINT_VERSION) {
            return;
        }
        leaders.of(topic, place.partitionIndex())
                .ifPresent(
                        leader -> {
                            place.currentLeader()
                                    .setLeaderId(leader.nodeId())
                                    .setLeaderEpoch(leader.epoch());
                            if (response.nodeEndpoints().find(leader.nodeId()) == null) {
                                response.nodeEndpoints()
                                        .add(
                                                new NodeEndpoint()
                                                        .setNodeId(leader.nodeId())
                                                        .setHost(leader.endpoint().host())
                                                        .setPort(leader.endpoint().port())
                                                        .setRack(leader.rack().orElse(null)));
                            }
                        });
    }
}
