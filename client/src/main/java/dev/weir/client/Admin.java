// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.AbortTransactionRequest;
import dev.weir.api.v1.AbortTransactionResponse;
import dev.weir.api.v1.AcknowledgeLossRequest;
import dev.weir.api.v1.AcknowledgeLossResponse;
import dev.weir.api.v1.AddVoterRequest;
import dev.weir.api.v1.AddVoterResponse;
import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.AlterConfigsResponse;
import dev.weir.api.v1.AlterTopicRequest;
import dev.weir.api.v1.AlterTopicResponse;
import dev.weir.api.v1.AlterVotersRequest;
import dev.weir.api.v1.AlterVotersResponse;
import dev.weir.api.v1.AuditServiceGrpc;
import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.CommitOffsetsResponse;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.CreateTopicResponse;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.DeleteGroupResponse;
import dev.weir.api.v1.DeleteRecordsRequest;
import dev.weir.api.v1.DeleteRecordsResponse;
import dev.weir.api.v1.DeleteTopicRequest;
import dev.weir.api.v1.DeleteTopicResponse;
import dev.weir.api.v1.DescribeClusterRequest;
import dev.weir.api.v1.DescribeClusterResponse;
import dev.weir.api.v1.DescribeConfigsRequest;
import dev.weir.api.v1.DescribeConfigsResponse;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.DescribeNodesRequest;
import dev.weir.api.v1.DescribeNodesResponse;
import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.DescribeReplicasRequest;
import dev.weir.api.v1.DescribeReplicasResponse;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.DescribeTransactionRequest;
import dev.weir.api.v1.DescribeTransactionResponse;
import dev.weir.api.v1.DiscardQuarantineRequest;
import dev.weir.api.v1.DiscardQuarantineResponse;
import dev.weir.api.v1.ElectLeadersRequest;
import dev.weir.api.v1.ElectLeadersResponse;
import dev.weir.api.v1.ElectionType;
import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainClusterResponse;
import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordRequest;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.ExplainServiceGrpc.ExplainServiceBlockingStub;
import dev.weir.api.v1.FetchOffsetsRequest;
import dev.weir.api.v1.FetchOffsetsResponse;
import dev.weir.api.v1.FinalizeUpgradeRequest;
import dev.weir.api.v1.FinalizeUpgradeResponse;
import dev.weir.api.v1.GetMetadataRequest;
import dev.weir.api.v1.GetMetadataResponse;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc.GroupServiceBlockingStub;
import dev.weir.api.v1.ListAuditEventsRequest;
import dev.weir.api.v1.ListAuditEventsResponse;
import dev.weir.api.v1.ListChangesRequest;
import dev.weir.api.v1.ListChangesResponse;
import dev.weir.api.v1.ListConnectionsRequest;
import dev.weir.api.v1.ListConnectionsResponse;
import dev.weir.api.v1.ListGroupsRequest;
import dev.weir.api.v1.ListGroupsResponse;
import dev.weir.api.v1.ListLossesRequest;
import dev.weir.api.v1.ListLossesResponse;
import dev.weir.api.v1.ListQuarantineRequest;
import dev.weir.api.v1.ListQuarantineResponse;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.ListTopicsResponse;
import dev.weir.api.v1.ListTransactionsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.MetadataServiceGrpc.MetadataServiceBlockingStub;
import dev.weir.api.v1.PartitionRef;
import dev.weir.api.v1.ReadQuarantineRequest;
import dev.weir.api.v1.ReadQuarantineResponse;
import dev.weir.api.v1.RecordsToDelete;
import dev.weir.api.v1.RemoveBrokerRequest;
import dev.weir.api.v1.RemoveBrokerResponse;
import dev.weir.api.v1.RemoveVoterRequest;
import dev.weir.api.v1.RemoveVoterResponse;
import dev.weir.api.v1.ReplaceVoterRequest;
import dev.weir.api.v1.ReplaceVoterResponse;
import dev.weir.api.v1.ReplicaList;
import dev.weir.api.v1.SalvagePartitionRequest;
import dev.weir.api.v1.SalvagePartitionResponse;
import dev.weir.api.v1.TransactionDescription;
import dev.weir.api.v1.TransactionServiceGrpc;

import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The administrative client, which inspects and manages topics, configuration, consumer groups,
/// brokers and the metadata quorum. Obtain it from [WeirClient#admin].
///
/// ```java
/// var admin = client.admin();
/// admin.createTopic(NewTopic.of("orders", 6));
/// admin.listTopics().getTopicsList().forEach(topic -> System.out.println(topic.getName()));
/// ```
///
/// A method that makes one call returns the call's protobuf response, whose fields the `.proto`
/// files document. An `optional` field reads as 0 if it is absent, so check its `has` method or use
/// [AdminResults].
///
/// Thread-safe. Methods block until the cluster responds, and each request that they send is
/// limited by [ConnectionConfig#requestTimeout]. A change is committed when its method returns.
/// Many responses contain a *metadata offset*, the position of the change in the cluster's metadata
/// log.
///
/// Read-only requests are retried while the cluster is unreachable or not ready. A change is
/// retried only after a response which shows that it was not applied.
///
/// Every method can throw a [ClientException]:
///
/// - [ClientException.Rejected] carries the server's reason (see `docs/reference/errors.md`). With
///   `CHANGE_OUTCOME_UNKNOWN`, the change may or may not have been applied.
/// - [ClientException.Unreachable] means that no response arrived in time. A change may or may not
///   have been applied.
public final class Admin {

    private final NodeConnections nodes;
    private final RetryingRpcClient rpc;
    private final PartitionOffsetsFetcher offsets;

    Admin(ConnectionConfig config, NodeConnections nodes) {
        this.nodes = nodes;
        this.rpc = new RetryingRpcClient(nodes, config.requestTimeout());
        this.offsets = new PartitionOffsetsFetcher(nodes);
    }

    /// Creates a topic and returns its description.
    ///
    /// @throws ClientException.Rejected with `TOPIC_EXISTS` if the name is in use
    public CreateTopicResponse createTopic(NewTopic topic) {
        return createTopic(topic, false);
    }

    /// Like [#createTopic(NewTopic)], but can also only validate the request.
    ///
    /// @param validateOnly whether to validate the request without creating the topic
    /// @return the new topic, or the topic that would be created
    public CreateTopicResponse createTopic(NewTopic topic, boolean validateOnly) {
        var request =
                CreateTopicRequest.newBuilder()
                        .setName(topic.name())
                        .setPartitions(topic.numPartitions())
                        .setReplicationFactor(topic.replicationFactor())
                        .putAllConfigs(topic.configs())
                        .addAllReplicaAssignment(replicaLists(topic.replicaAssignment()))
                        .setValidateOnly(validateOnly)
                        .build();
        return mutate(stub -> supporting(topic.replicaAssignment(), stub).createTopic(request));
    }

    /// Deletes a topic and all of its records. This cannot be undone.
    ///
    /// @return the metadata offset of the deletion
    public DeleteTopicResponse deleteTopic(String name) {
        var request =
                DeleteTopicRequest.newBuilder().setTopic(ProtoConverter.topicRef(name)).build();
        return mutate(stub -> stub.deleteTopic(request));
    }

    /// Adds partitions to a topic and changes its configuration, with [AlterMode#KEEP_RECORDS]. A
    /// change that would delete stored records is rejected.
    ///
    /// @param validateOnly whether to validate the change without applying it
    /// @return the topic after the change, with any warnings
    public AlterTopicResponse alterTopic(String name, TopicChange change, boolean validateOnly) {
        return alterTopic(
                name, change, validateOnly ? AlterMode.VALIDATE_ONLY : AlterMode.KEEP_RECORDS);
    }

    /// Atomically adds partitions to a topic and sets or removes configuration values. Durations
    /// and sizes may have a unit, such as `7d`.
    ///
    /// @param mode whether to apply the change, and whether it may delete stored records
    /// @return the topic after the change, with any warnings and the records that the change
    ///   deletes
    public AlterTopicResponse alterTopic(String name, TopicChange change, AlterMode mode) {
        var request =
                AlterTopicRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(name))
                        .setPartitions(change.partitions())
                        .putAllSetConfigs(change.setConfigs())
                        .addAllRemoveConfigs(change.removeConfigs())
                        .addAllReplicaAssignment(replicaLists(change.replicaAssignment()))
                        .setValidateOnly(mode == AlterMode.VALIDATE_ONLY)
                        .setAllowDeletion(mode == AlterMode.ALLOW_DELETION)
                        .build();
        return mutate(stub -> supporting(change.replicaAssignment(), stub).alterTopic(request));
    }

    /// Deletes the records before a position in each partition (KIP-107). The deletion is
    /// permanent, even across leader changes. Records cannot be deleted from a topic whose cleanup
    /// policy is only `compact`.
    ///
    /// @param before the first record to keep in each partition; [StartPosition#LATEST] deletes all
    ///   committed records
    /// @return one result per partition, in the map's iteration order. Check
    ///   [AdminResults#failure], because partitions can fail individually.
    public DeleteRecordsResponse deleteRecords(Map<TopicPartition, StartPosition> before) {
        var request = DeleteRecordsRequest.newBuilder();
        before.forEach(
                (partition, position) ->
                        request.addPartitions(
                                RecordsToDelete.newBuilder()
                                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                                        .setPartition(partition.partition())
                                        .setBefore(ProtoConverter.startPosition(position))));
        return mutate(stub -> stub.deleteRecords(request.build()));
    }

    /// Returns all topics except Weir's internal ones, sorted by name.
    public ListTopicsResponse listTopics() {
        return listTopics(false);
    }

    /// Returns all topics, sorted by name.
    ///
    /// @param includeInternal whether to include Weir's internal topics
    public ListTopicsResponse listTopics(boolean includeInternal) {
        var request = ListTopicsRequest.newBuilder().setIncludeInternal(includeInternal).build();
        return query(stub -> stub.listTopics(request));
    }

    /// Returns the description of a topic, including the replicas, leader and offsets of each
    /// partition.
    public DescribeTopicResponse describeTopic(String name) {
        var request =
                DescribeTopicRequest.newBuilder().setTopic(ProtoConverter.topicRef(name)).build();
        var response = query(stub -> stub.describeTopic(request));
        nodes.onBrokersDiscovered(response.getBrokerAddressesList());
        return response.toBuilder().setTopic(offsets.withOffsets(response.getTopic())).build();
    }

    /// Returns the disk usage of a topic's replicas, sorted by partition and then by node. Replicas
    /// on nodes that do not respond are omitted.
    public DescribeReplicasResponse describeReplicas(String topic) {
        var request =
                DescribeReplicasRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(topic))
                        .build();
        return query(stub -> stub.describeReplicas(request));
    }

    /// Recovers a partition that is offline because its replicas have lost files. The salvage keeps
    /// every record that any replica still has, and never reuses an offset. It also gives up
    /// corrupt records that no in-sync replica can repair; the partition is offline meanwhile.
    ///
    /// @param mode whether to preview or execute the salvage
    /// @param timeout used instead of the request timeout, because each replica reads its whole log
    /// @return the offsets of the rebuilt log and the ranges that are lost
    public SalvagePartitionResponse salvagePartition(
            TopicPartition partition, SalvageMode mode, Duration timeout) {
        var request =
                SalvagePartitionRequest.newBuilder()
                        .setPartition(partitionRef(partition))
                        .setExecute(mode != SalvageMode.PREVIEW)
                        .setIgnoreUnavailable(mode == SalvageMode.EXECUTE_IGNORING_UNAVAILABLE)
                        .build();
        return mutate(stub -> stub.withDeadlineAfter(timeout).salvagePartition(request));
    }

    /// Returns the operations that move replicas between nodes: reassigning partitions, changing
    /// the replication factor, balancing the cluster and decommissioning a node.
    public ReassignmentAdmin reassignments() {
        return new ReassignmentAdmin(rpc);
    }

    /// Returns the operations on users, ACLs and quotas.
    public SecurityAdmin security() {
        return new SecurityAdmin(rpc);
    }

    /// Returns the effective configuration of a resource, with the source of each value.
    public DescribeConfigsResponse describeConfigs(ConfigResource scope) {
        var request =
                DescribeConfigsRequest.newBuilder().setScope(ProtoConverter.scope(scope)).build();
        return rpc.query(AdminServiceGrpc::newBlockingStub, stub -> stub.describeConfigs(request));
    }

    /// Atomically sets and removes configuration values of a resource, with
    /// [AlterMode#KEEP_RECORDS]. A change that would delete stored records is rejected.
    ///
    /// @param set the values to set, by key
    /// @param remove the keys whose value at this resource is removed
    /// @return the metadata offset of the change
    public AlterConfigsResponse alterConfigs(
            ConfigResource scope, Map<String, String> set, List<String> remove) {
        return alterConfigs(scope, set, remove, AlterMode.KEEP_RECORDS);
    }

    /// Atomically sets and removes configuration values of a resource.
    ///
    /// @param set the values to set, by key
    /// @param remove the keys whose value at this resource is removed
    /// @param mode whether to apply the change, and whether it may delete stored records
    /// @return the metadata offset of the change, and the stored records that it deletes
    public AlterConfigsResponse alterConfigs(
            ConfigResource scope, Map<String, String> set, List<String> remove, AlterMode mode) {
        var request =
                AlterConfigsRequest.newBuilder()
                        .setScope(ProtoConverter.scope(scope))
                        .putAllSet(set)
                        .addAllRemove(remove)
                        .setValidateOnly(mode == AlterMode.VALIDATE_ONLY)
                        .setAllowDeletion(mode == AlterMode.ALLOW_DELETION)
                        .build();
        return mutate(stub -> stub.alterConfigs(request));
    }

    /// Lists the records that nodes keep in quarantine because they may be the last copy. The
    /// response names the nodes that did not respond.
    ///
    /// @param nodeId the only node to list, or 0 for all
    public ListQuarantineResponse listQuarantine(int nodeId) {
        var request = ListQuarantineRequest.newBuilder().setNodeId(nodeId).build();
        return rpc.query(AdminServiceGrpc::newBlockingStub, stub -> stub.listQuarantine(request));
    }

    /// Reads a page of a quarantine entry. Its batches include transaction markers and aborted
    /// records.
    ///
    /// @param pageToken empty for the first page; otherwise from the previous response
    public ReadQuarantineResponse readQuarantine(String id, String pageToken) {
        var request = ReadQuarantineRequest.newBuilder().setId(id).setPageToken(pageToken).build();
        return rpc.query(AdminServiceGrpc::newBlockingStub, stub -> stub.readQuarantine(request));
    }

    /// Deletes a quarantine entry, which cannot be undone.
    public DiscardQuarantineResponse discardQuarantine(String id) {
        var request = DiscardQuarantineRequest.newBuilder().setId(id).build();
        return mutate(stub -> stub.discardQuarantine(request));
    }

    /// Returns the cluster id, the active controller and the registered brokers, from the metadata
    /// alone.
    public DescribeClusterResponse describeCluster() {
        return describeCluster(false);
    }

    /// Returns the cluster id, the active controller and the registered brokers.
    ///
    /// @param queryNodes whether to also ask each broker for its version and clock status. An
    ///   unresponsive broker delays the call by 2 seconds.
    public DescribeClusterResponse describeCluster(boolean queryNodes) {
        var request = DescribeClusterRequest.newBuilder().setIncludeNodeInfo(queryNodes).build();
        return query(stub -> stub.describeCluster(request));
    }

    /// Like [#describeCluster()], but also adds the live brokers to the addresses that later
    /// requests fall back to. Call it before a long operation that must outlast the bootstrap node.
    /// With [LeaderRouting#VIA_BOOTSTRAP], no addresses are added.
    public DescribeClusterResponse discoverCluster() {
        var cluster = describeCluster();
        nodes.onBrokersDiscovered(
                cluster.getBrokersList().stream()
                        .filter(broker -> !broker.getFenced())
                        .map(BrokerDescription::getAddress)
                        .toList());
        return cluster;
    }

    /// Returns the timeline position of the cluster's metadata, and its relation to an earlier
    /// position. This shows whether the cluster has since been formed again or rolled back, which
    /// its id does not.
    ///
    /// @param earlierPosition the position from an earlier call, or an empty string
    public DescribeClusterResponse describeTimeline(String earlierPosition) {
        var request =
                DescribeClusterRequest.newBuilder().setEarlierPosition(earlierPosition).build();
        return query(stub -> stub.describeCluster(request));
    }

    /// Returns the state of the metadata quorum, including its leader and voters.
    public DescribeQuorumResponse describeQuorum() {
        return query(stub -> stub.describeQuorum(DescribeQuorumRequest.getDefaultInstance()));
    }

    /// Makes exactly the given nodes the voters of the metadata quorum, in one or more safe steps.
    /// No node is restarted. After a failure, calling it again continues the change.
    ///
    /// @param nodeIds 1 to 9 distinct ids of running brokers
    /// @param validateOnly whether to check and plan the change without making it
    public AlterVotersResponse alterVoters(List<Integer> nodeIds, boolean validateOnly) {
        return alterVoters(
                AlterVotersRequest.newBuilder()
                        .addAllNodeIds(nodeIds)
                        .setValidateOnly(validateOnly)
                        .build());
    }

    /// Like [#alterVoters(List, boolean)], but commits only the next step, so that the caller can
    /// report progress. The change is complete when the result has at most one step.
    public AlterVotersResponse alterVotersByOneStep(List<Integer> nodeIds) {
        return alterVoters(
                AlterVotersRequest.newBuilder().addAllNodeIds(nodeIds).setMaxSteps(1).build());
    }

    private AlterVotersResponse alterVoters(AlterVotersRequest request) {
        return changeVoters(stub -> stub.alterVoters(request));
    }

    /// Makes a voter's newly formatted metadata directory a voter in place of its previous one. The
    /// node must be running as a broker. Does nothing if its directory is already a voter.
    ///
    /// @param validateOnly whether to check the change without making it
    public ReplaceVoterResponse replaceVoter(int nodeId, boolean validateOnly) {
        var request =
                ReplaceVoterRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setValidateOnly(validateOnly)
                        .build();
        return changeVoters(stub -> stub.replaceVoter(request));
    }

    private <T> T changeVoters(Function<AdminServiceBlockingStub, T> change) {
        return rpc.mutateIdempotently(AdminServiceGrpc::newBlockingStub, change);
    }

    /// Adds a voter to the metadata quorum. The node must already be running, and catches up before
    /// it votes.
    ///
    /// @param directoryId the id of its metadata directory, as printed by `weir format`
    /// @param host the host at which the other voters reach it
    /// @param port its quorum port
    /// @return the voters after the change
    public AddVoterResponse addVoter(int nodeId, String directoryId, String host, int port) {
        var request =
                AddVoterRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setDirectoryId(directoryId)
                        .setHost(host)
                        .setPort(port)
                        .build();
        return mutate(stub -> stub.addVoter(request));
    }

    /// Removes a voter from the metadata quorum, whether or not it is running. Rejected if the
    /// remaining live voters would not form a majority.
    ///
    /// @param directoryId the id of the voter's metadata directory, as shown by [#describeQuorum]
    /// @return the voters after the change
    public RemoveVoterResponse removeVoter(int nodeId, String directoryId) {
        var request =
                RemoveVoterRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setDirectoryId(directoryId)
                        .build();
        return mutate(stub -> stub.removeVoter(request));
    }

    /// Runs a preferred or an unclean leader election.
    ///
    /// @param topic the topic, or `null` for all topics, which an unclean election does not allow
    /// @param partitions the partition numbers, or empty for all partitions of the topic; ignored
    ///   if `topic` is `null`
    /// @param unclean `false` moves leadership to each preferred replica that is live and in sync.
    ///   `true` elects the live replica with the longest log for partitions without a leader, **and
    ///   confirms that acknowledged records may be lost**; see [#previewUncleanElection].
    /// @return the partitions that the election changed
    public ElectLeadersResponse electLeaders(
            @Nullable String topic, List<Integer> partitions, boolean unclean) {
        var request =
                ElectLeadersRequest.newBuilder()
                        .setType(
                                unclean
                                        ? ElectionType.ELECTION_TYPE_UNCLEAN
                                        : ElectionType.ELECTION_TYPE_PREFERRED)
                        .setAllowLoss(unclean);
        if (topic != null) {
            request.addAllPartitions(partitionRefs(topic, partitions));
        }
        return mutate(stub -> stub.electLeaders(request.build()));
    }

    /// Returns what an unclean election would do: the end of each replica's log, the replica that
    /// would lead, and the loss that is known. Changes nothing.
    ///
    /// @param partitions the partition numbers, or empty for all partitions of the topic
    /// @return the `previews`, which omit the partitions that need no election
    public ElectLeadersResponse previewUncleanElection(String topic, List<Integer> partitions) {
        var request =
                ElectLeadersRequest.newBuilder()
                        .setType(ElectionType.ELECTION_TYPE_UNCLEAN_PREVIEW)
                        .addAllPartitions(partitionRefs(topic, partitions))
                        .build();
        return rpc.query(AdminServiceGrpc::newBlockingStub, stub -> stub.electLeaders(request));
    }

    private List<PartitionRef> partitionRefs(String topic, List<Integer> numbers) {
        var chosen =
                numbers.isEmpty()
                        ? partitionsFor(topic)
                        : numbers.stream()
                                .map(number -> new TopicPartition(topic, number))
                                .toList();
        return chosen.stream().map(Admin::partitionRef).toList();
    }

    /// Returns the possible losses of records that no operator has acknowledged.
    public ListLossesResponse listLosses(ListLossesRequest request) {
        return rpc.query(AdminServiceGrpc::newBlockingStub, stub -> stub.listLosses(request));
    }

    /// Acknowledges losses that [#listLosses] returned, which ends their health findings. A later
    /// loss in the same partition is not acknowledged.
    public AcknowledgeLossResponse acknowledgeLoss(AcknowledgeLossRequest request) {
        return rpc.mutateIdempotently(
                AdminServiceGrpc::newBlockingStub, stub -> stub.acknowledgeLoss(request));
    }

    /// Removes the registration of a broker that is permanently down. Rejected if the broker is
    /// live or still has replicas.
    ///
    /// @return the metadata offset of the change
    public RemoveBrokerResponse removeBroker(int nodeId) {
        var request = RemoveBrokerRequest.newBuilder().setNodeId(nodeId).build();
        return mutate(stub -> stub.removeBroker(request));
    }

    /// Returns every registered node with its roles and disk space, and whether it can be stopped
    /// now.
    public DescribeNodesResponse describeNodes() {
        return rpc.query(
                ClusterStatusServiceGrpc::newBlockingStub,
                stub -> stub.describeNodes(DescribeNodesRequest.getDefaultInstance()));
    }

    /// Returns the open client connections of all nodes that match the request, oldest first. The
    /// response names the nodes that did not respond. Requires `DESCRIBE` on the cluster.
    public ListConnectionsResponse listConnections(ListConnectionsRequest request) {
        return rpc.query(
                ClusterStatusServiceGrpc::newBlockingStub, stub -> stub.listConnections(request));
    }

    /// Raises the cluster's feature level after a rolling upgrade. **This cannot be undone:**
    /// versions that do not support the level no longer start.
    ///
    /// @param featureLevel the new level; the current level is accepted and changes nothing
    /// @param validateOnly whether to validate the change without applying it
    /// @return the metadata offset of the change
    /// @throws ClientException.Rejected with `UPGRADE_INCOMPLETE` if a registered node, running or
    ///   down, does not support the level
    public FinalizeUpgradeResponse finalizeUpgrade(int featureLevel, boolean validateOnly) {
        var request =
                FinalizeUpgradeRequest.newBuilder()
                        .setFeatureLevel(featureLevel)
                        .setValidateOnly(validateOnly)
                        .build();
        return rpc.mutateIdempotently(
                AdminServiceGrpc::newBlockingStub, stub -> stub.finalizeUpgrade(request));
    }

    /// Returns the complete cluster metadata.
    ///
    /// @param atOffset the metadata offset at which to read past metadata, or empty for the current
    ///   metadata
    public GetMetadataResponse metadata(OptionalLong atOffset) {
        var request = GetMetadataRequest.newBuilder();
        atOffset.ifPresent(request::setAtOffset);
        return query(stub -> stub.getMetadata(request.build()));
    }

    /// Opens a stream of metadata changes. The caller must close it.
    ///
    /// @param afterOffset the metadata offset after which to resume, or empty to start with a
    ///   snapshot
    public MetadataWatch watchMetadata(OptionalLong afterOffset) {
        return new ReconnectingMetadataWatch(rpc, afterOffset);
    }

    /// Explains why a partition is unavailable, under-replicated or lagging. Each finding in the
    /// response has a machine-readable code and a human-readable message. Any node can serve the
    /// request.
    public ExplainPartitionResponse explainPartition(TopicPartition partition) {
        var request =
                ExplainPartitionRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .build();
        return explain(stub -> stub.explainPartition(request));
    }

    /// Explains whether the record at an offset is visible to consumers, and if not, why. The
    /// response does not contain the record.
    ///
    /// @param offset at least 0; there need not be a record at this offset
    public ExplainRecordResponse explainRecord(TopicPartition partition, long offset) {
        var request =
                ExplainRecordRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .setOffset(offset)
                        .build();
        return explain(stub -> stub.explainRecord(request));
    }

    /// Explains why a consumer group is not consuming, is lagging, or does not finish rebalancing.
    public ExplainGroupResponse explainGroup(String group) {
        var request = ExplainGroupRequest.newBuilder().setGroup(group).build();
        return explain(stub -> stub.explainGroup(request));
    }

    /// Reports whether the cluster is healthy, and if not, what is wrong and whether an operator
    /// must act.
    public ExplainClusterResponse explainCluster() {
        return explain(stub -> stub.explainCluster(ExplainClusterRequest.getDefaultInstance()));
    }

    /// Returns recent changes to the cluster metadata and who requested them, newest first.
    ///
    /// @param text a substring that a change's description must contain; empty matches all
    /// @param maxResults the maximum number of changes, from 1 to 1000
    public ListChangesResponse listChanges(String text, int maxResults) {
        var request = ListChangesRequest.newBuilder().setText(text).setMax(maxResults).build();
        return rpc.query(
                ClusterStatusServiceGrpc::newBlockingStub, stub -> stub.listChanges(request));
    }

    /// Returns one page of the logins and denied requests of all nodes, newest first.
    ///
    /// @throws ClientException.Rejected with `ACL_DENIED` without `READ` on the topic
    ///   `__weir_audit`
    public ListAuditEventsResponse listAuditEvents(ListAuditEventsRequest request) {
        return rpc.query(AuditServiceGrpc::newBlockingStub, stub -> stub.listAuditEvents(request));
    }

    /// Returns the identity and limits of the node that serves the request.
    public GetServerInfoResponse serverInfo() {
        return query(stub -> stub.getServerInfo(GetServerInfoRequest.getDefaultInstance()));
    }

    /// Returns all consumer groups, sorted by name.
    public ListGroupsResponse listGroups() {
        return queryGroups(stub -> stub.listGroups(ListGroupsRequest.getDefaultInstance()));
    }

    /// Returns a consumer group's members, committed offsets and lag.
    ///
    /// @throws ClientException.Rejected with `UNKNOWN_GROUP` if the group has neither members nor
    ///   offsets
    public DescribeGroupResponse describeGroup(String group) {
        var request = DescribeGroupRequest.newBuilder().setGroup(group).build();
        return queryGroups(stub -> stub.describeGroup(request));
    }

    /// Returns a consumer group's committed offsets, including those of confirmed transactions.
    /// Unlike [#describeGroup], it asks only the coordinator, and the group need not exist.
    ///
    /// @param partitions the partitions to look up; empty selects all
    /// @return the offset of the next record to read, for each partition that has one
    /// @throws ClientException.Rejected with `UNSTABLE_OFFSET_COMMIT` if a transaction with an
    ///   offset for one of the partitions stays open
    public FetchOffsetsResponse listGroupOffsets(
            String group, Collection<TopicPartition> partitions) {
        var request = FetchOffsetsRequest.newBuilder().setGroup(group);
        partitions.stream().distinct().map(Admin::partitionRef).forEach(request::addPartitions);
        return queryGroups(stub -> stub.fetchOffsets(request.build()));
    }

    /// Deletes a consumer group and its committed offsets.
    ///
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if the group has members
    public DeleteGroupResponse deleteGroup(String group) {
        var request = DeleteGroupRequest.newBuilder().setGroup(group).build();
        return mutateGroups(stub -> stub.deleteGroup(request));
    }

    /// Atomically sets a consumer group's committed offsets. Creates the group if it does not
    /// exist.
    ///
    /// @param offsets the offset of the next record to read in each partition
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    public CommitOffsetsResponse alterGroupOffsets(
            String group, Map<TopicPartition, Long> offsets) {
        return alterGroupOffsets(group, offsets, Map.of());
    }

    /// Atomically sets a consumer group's committed offsets, with application-defined metadata.
    /// Creates the group if it does not exist.
    ///
    /// @param offsets the offset of the next record to read in each partition
    /// @param metadata at most 4096 characters per partition; partitions without an entry get an
    ///   empty string
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    public CommitOffsetsResponse alterGroupOffsets(
            String group, Map<TopicPartition, Long> offsets, Map<TopicPartition, String> metadata) {
        var request = CommitOffsetsRequest.newBuilder().setGroup(group);
        offsets.forEach(
                (partition, offset) ->
                        request.addOffsets(
                                GroupOffset.newBuilder()
                                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                                        .setPartition(partition.partition())
                                        .setOffset(offset)
                                        .setMetadata(metadata.getOrDefault(partition, ""))));
        return mutateGroups(stub -> stub.commitOffsets(request.build()));
    }

    /// Deletes a consumer group's committed offsets for these partitions. Its consumers then start
    /// at their [ConsumerConfig#autoOffsetReset] position.
    ///
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    public CommitOffsetsResponse deleteGroupOffsets(
            String group, Collection<TopicPartition> partitions) {
        var request = CommitOffsetsRequest.newBuilder().setGroup(group);
        partitions.forEach(partition -> request.addRemoved(partitionRef(partition)));
        return mutateGroups(stub -> stub.commitOffsets(request.build()));
    }

    /// Resets a consumer group's committed offsets to a position. Creates the group if it does not
    /// exist.
    ///
    /// @param partitions the partitions to reset; [#partitionsFor] lists those of a topic
    /// @param position the new position in each partition. An explicit offset is clamped to the
    ///   range from the log start offset to the high watermark.
    /// @param dryRun whether to return the result without applying it, which works even if members
    ///   own the partitions
    /// @return the old and new offset of each partition, in the order of `partitions`
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    public List<OffsetReset> resetOffsets(
            String group,
            Collection<TopicPartition> partitions,
            StartPosition position,
            boolean dryRun) {
        return applyUnlessDryRun(
                group, resetPlannerFor(group).resetTo(partitions, position), dryRun);
    }

    /// Moves a consumer group's committed offsets backwards or forwards. A partition without a
    /// committed offset is shifted from its log start offset. The result is clamped to the range
    /// from the log start offset to the high watermark.
    ///
    /// @param records the number of offsets to shift in each partition: negative to read again,
    ///   positive to skip
    /// @param dryRun whether to return the result without applying it
    /// @return the old and new offset of each partition, in the order of `partitions`
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    public List<OffsetReset> shiftOffsets(
            String group, Collection<TopicPartition> partitions, long records, boolean dryRun) {
        return applyUnlessDryRun(
                group, resetPlannerFor(group).shiftBy(partitions, records), dryRun);
    }

    private OffsetResetPlanner resetPlannerFor(String group) {
        try {
            return new OffsetResetPlanner(rpc, describeGroup(group).getPartitionsList());
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.UNKNOWN_GROUP)) {
                return new OffsetResetPlanner(rpc, List.of());
            }
            throw e;
        }
    }

    private List<OffsetReset> applyUnlessDryRun(
            String group, List<OffsetReset> resets, boolean dryRun) {
        if (!dryRun) {
            alterGroupOffsets(
                    group,
                    resets.stream()
                            .collect(
                                    Collectors.toMap(
                                            OffsetReset::partition, OffsetReset::newOffset)));
        }
        return resets;
    }

    /// Returns the transactional ids that the caller may describe, sorted and without their
    /// participants.
    public List<TransactionDescription> listTransactions() {
        return listTransactions(ListTransactionsRequest.getDefaultInstance());
    }

    /// Like [#listTransactions()], but returns only the ids whose transaction has been open for at
    /// least `minOpenFor`.
    public List<TransactionDescription> listOpenTransactions(Duration minOpenFor) {
        return listTransactions(
                ListTransactionsRequest.newBuilder()
                        .setMinOpenForMs(minOpenFor.toMillis())
                        .build());
    }

    private List<TransactionDescription> listTransactions(ListTransactionsRequest request) {
        var transactions = new ArrayList<TransactionDescription>();
        var token = "";
        do {
            var next = request.toBuilder().setPageToken(token).build();
            var page =
                    rpc.query(
                            TransactionServiceGrpc::newBlockingStub,
                            stub -> stub.listTransactions(next));
            transactions.addAll(page.getTransactionsList());
            token = page.getNextPageToken();
        } while (!token.isEmpty());
        return List.copyOf(transactions);
    }

    /// Returns the state and the participants of a transactional id.
    ///
    /// @throws ClientException.Rejected with `UNKNOWN_TRANSACTIONAL_ID` if the id was never
    ///   initialized or has expired
    public DescribeTransactionResponse describeTransaction(String transactionalId) {
        var request =
                DescribeTransactionRequest.newBuilder().setTransactionalId(transactionalId).build();
        return rpc.query(
                TransactionServiceGrpc::newBlockingStub, stub -> stub.describeTransaction(request));
    }

    /// Aborts the current transaction of a transactional id, as its timeout would. The application
    /// is not fenced: its commit fails, and it can then repeat the transaction.
    ///
    /// @return the identity of the aborted transaction in `producer`, which is absent if there was
    ///   none or it ended first
    /// @throws ClientException.Rejected with `UNKNOWN_TRANSACTIONAL_ID` if the id was never
    ///   initialized or has expired
    public AbortTransactionResponse abortTransaction(String transactionalId) {
        var request =
                AbortTransactionRequest.newBuilder().setTransactionalId(transactionalId).build();
        return rpc.mutate(
                TransactionServiceGrpc::newBlockingStub, stub -> stub.abortTransaction(request));
    }

    /// Returns all partitions of a topic, in ascending order.
    public List<TopicPartition> partitionsFor(String topic) {
        var request =
                DescribeTopicRequest.newBuilder().setTopic(ProtoConverter.topicRef(topic)).build();
        return query(stub -> stub.describeTopic(request)).getTopic().getPartitionsList().stream()
                .map(partition -> new TopicPartition(topic, partition.getPartition()))
                .toList();
    }

    private static List<ReplicaList> replicaLists(List<List<Integer>> assignment) {
        return assignment.stream()
                .map(nodeIds -> ReplicaList.newBuilder().addAllNodeIds(nodeIds).build())
                .toList();
    }

    /// Returns `stub` if its node can honour the assignment. An older node would ignore the field
    /// and place the replicas elsewhere.
    private AdminServiceBlockingStub supporting(
            List<List<Integer>> assignment, AdminServiceBlockingStub stub) {
        if (assignment.isEmpty()) {
            return stub;
        }
        var info =
                rpc.withAttemptDeadline(MetadataServiceGrpc.newBlockingStub(stub.getChannel()))
                        .getServerInfo(GetServerInfoRequest.getDefaultInstance());
        if (!info.getFeaturesList().contains("replica-assignment")) {
            throw new ClientException.Rejected(
                    Status.Code.UNIMPLEMENTED,
                    ErrorReasons.UNSUPPORTED,
                    "node "
                            + info.getNodeId()
                            + " runs a version of Weir that does not support replica assignments",
                    Map.of(),
                    Optional.empty());
        }
        return stub;
    }

    private static PartitionRef partitionRef(TopicPartition partition) {
        return PartitionRef.newBuilder()
                .setTopic(ProtoConverter.topicRef(partition.topic()))
                .setPartition(partition.partition())
                .build();
    }

    private <T> T queryGroups(Function<GroupServiceBlockingStub, T> call) {
        return rpc.query(GroupServiceGrpc::newBlockingStub, call);
    }

    private <T> T mutateGroups(Function<GroupServiceBlockingStub, T> change) {
        return rpc.mutate(GroupServiceGrpc::newBlockingStub, change);
    }

    private <T> T query(Function<MetadataServiceBlockingStub, T> call) {
        return rpc.query(MetadataServiceGrpc::newBlockingStub, call);
    }

    private <T> T explain(Function<ExplainServiceBlockingStub, T> call) {
        return rpc.query(ExplainServiceGrpc::newBlockingStub, call);
    }

    private <T> T mutate(Function<AdminServiceBlockingStub, T> change) {
        return rpc.mutate(AdminServiceGrpc::newBlockingStub, change);
    }
}
