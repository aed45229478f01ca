// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.LeaderHintResolver;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.replica.Partition;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;

/// Finds the local replica that serves a partition of a `Fetch` request, after checking
/// authorization and the leader epoch. It may instead redirect the client to a preferred read
/// replica (KIP-392).
///
/// Thread-safe.
record FetchReplicaResolver(FetchService service, LeaderHintResolver leaders) {

    private static final Logger LOG = LoggerFactory.getLogger(FetchReplicaResolver.class);

    /// The first version that a follower may serve (KIP-392).
    private static final int FOLLOWER_VERSION = 11;

    /// The first version that names the leader in an error response.
    private static final int LEADER_HINT_VERSION = 16;

    /// Resolves the replica of a partition and stores it in `cached`.
    ///
    /// @return `false` if the partition must not be read; its response entry then holds the error
    ///   or the redirect
    boolean resolve(CachedPartition cached, InFlightFetch fetch) {
        var call = fetch.call();
        boolean allowsFollower = allowsFollower(call);
        var data = cached.responseData();
        try {
            var name = cached.key();
            var key =
                    Uuid.ZERO_UUID.equals(name.topicId())
                            ? new RequestedTopic.ByName(name.topic())
                            : new RequestedTopic.ById(KafkaUuids.toJava(name.topicId()));
            var local = service.replicaForRecords(call.caller(), key, name.partition());
            if (differsFromKafkaFormat(local.topic().name())) {
                refuseFormat(local.topic().name(), data, call);
                return false;
            }
            var replica = local.replica();
            var error = LeaderEpochValidator.check(replica, cached.leaderEpoch(), allowsFollower);
            if (error != Errors.NONE) {
                data.setErrorCode(error.code());
                data.setAbortedTransactions(null);
                if (error != Errors.UNKNOWN_LEADER_EPOCH) {
                    addLeaderHint(local.topic(), data, fetch.response(), call);
                }
                return false;
            }
            if (redirect(cached, replica, fetch)) {
                return false;
            }
            cached.setReplica(replica, allowsFollower, call.caller().owner());
            return true;
        } catch (ApiException e) {
            data.setErrorCode(FetchErrorMapper.normalize(KafkaErrors.ofLookup(e.error())).code());
            if (data.errorCode() != Errors.NOT_LEADER_OR_FOLLOWER.code()) {
                // Kafka sends an empty list for a partition that it does not know.
                data.setAbortedTransactions(List.of());
            }
            return false;
        }
    }

    private static boolean differsFromKafkaFormat(String topic) {
        return topic.equals(TopicNameValidator.CONSUMER_OFFSETS_TOPIC)
                || topic.equals(TopicNameValidator.TRANSACTION_STATE_TOPIC);
    }

    /// A tool such as Burrow would skip the records that it cannot parse, and show a cluster
    /// without groups. A `Fetch` response has no error message, so the log gives the remedy.
    private static void refuseFormat(String topic, PartitionData data, KafkaCall call) {
        data.setErrorCode(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT.code());
        data.setAbortedTransactions(List.of());
        LOG.atWarn()
                .addKeyValue("topic", topic)
                .addKeyValue("user", call.caller().principal().name())
                .addKeyValue("host", call.caller().host())
                .log(
                        "Refused a Kafka client's fetch of an internal topic, because its records"
                            + " do not have Kafka's format. Monitor groups with Weir's metrics, or"
                            + " with a tool that uses Kafka's admin API; see"
                            + " docs/guides/monitoring.md");
    }

    /// As in Kafka, the client needs no rack. Some clients repeat a fetch at the former leader if
    /// its partitions have moved to different nodes. A gateway finds each leader itself.
    private boolean allowsFollower(KafkaCall call) {
        return call.version() >= FOLLOWER_VERSION
                && !leaders.node().isGateway()
                && !call.caller().isForwarded();
    }

    /// Names a preferred read replica in the response if one in the client's rack has the offset.
    /// In-sync replicas have everything between the local start offset and the high watermark. The
    /// leader handles any other offset, because only the leader reads the remote tier or reports an
    /// offset as out of range.
    private boolean redirect(CachedPartition cached, Partition replica, InFlightFetch fetch) {
        var redirects = fetch.redirects();
        if (redirects == null || !replica.isLeader() || leaders.node().isGateway()) {
            return false;
        }
        var preferred = service.preferredReadReplica(replica.id(), fetch.request().rackId());
        var status = replica.status();
        long offset = cached.offset();
        if (preferred.isEmpty()
                || offset < replica.localStartOffset()
                || offset > status.highWatermark()
                || !redirects.tryRedirect(replica.id(), offset)) {
            return false;
        }
        cached.setBounds(status);
        cached.responseData().setPreferredReadReplica(preferred.get().nodeId());
        return true;
    }

    private void addLeaderHint(
            ResolvedTopic topic, PartitionData data, FetchResponseData response, KafkaCall call) {
        if (call.version() < LEADER_HINT_VERSION) {
            return;
        }
        leaders.find(topic, data.partitionIndex())
                .ifPresent(
                        leader -> {
                            data.currentLeader()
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
