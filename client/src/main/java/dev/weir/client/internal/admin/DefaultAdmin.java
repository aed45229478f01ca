// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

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
import dev.weir.api.v1.AttachRemoteLogRequest;
import dev.weir.api.v1.AttachRemoteLogResponse;
import dev.weir.api.v1.AuditServiceGrpc;
import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.CommitOffsetsResponse;
import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.CreateTopicResponse;
import dev.weir.api.v1.CreateTopicsRequest;
import dev.weir.api.v1.CreateTopicsResponse;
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
import dev.weir.api.v1.DescribeNodeConfigsRequest;
import dev.weir.api.v1.DescribeNodeConfigsResponse;
import dev.weir.api.v1.DescribeNodesRequest;
import dev.weir.api.v1.DescribeNodesResponse;
import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.DescribeReplicasRequest;
import dev.weir.api.v1.DescribeReplicasResponse;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.DescribeTransactionRequest;
import dev.weir.api.v1.DescribeTransactionResponse;
import dev.weir.api.v1.DiscardQuarantineRequest;
import dev.weir.api.v1.DiscardQuarantineResponse;
import dev.weir.api.v1.ElectLeadersRequest;
import dev.weir.api.v1.ElectLeadersResponse;
import dev.weir.api.v1.ElectionType;
import dev.weir.api.v1.ExpectedConfig;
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
import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.TopicRef;
import dev.weir.api.v1.TransactionDescription;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.client.Admin;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ErrorReasons;
import dev.weir.client.MetadataWatch;
import dev.weir.client.NewTopic;
import dev.weir.client.OffsetReset;
import dev.weir.client.ReassignmentAdmin;
import dev.weir.client.SalvageMode;
import dev.weir.client.SecurityAdmin;
import dev.weir.client.ShareGroupAdmin;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Implements [Admin]. Each method builds a request and chooses whether it may be retried.
/// Thread-safe.
public final class DefaultAdmin implements Admin {

    private final NodeConnections nodes;
    private final RetryingRpcClient rpc;
    private final PartitionOffsetsFetcher offsets;

    public DefaultAdmin(ConnectionConfig config, NodeConnections nodes) {
        this.nodes = nodes;
        this.rpc = new RetryingRpcClient(nodes, config.requestTimeout());
        this.offsets = new PartitionOffsetsFetcher(nodes);
    }

    @Override
    public CreateTopicResponse createTopic(NewTopic topic) {
        return createTopic(topic, false);
    }

    @Override
    public CreateTopicResponse createTopic(NewTopic topic, boolean validateOnly) {
        var request = createRequest(topic, validateOnly);
        var response = mutate(validateOnly, stub -> stub.createTopic(request));
        if (!validateOnly) {
            nodes.recentChanges().onChanged(topic.name(), response.getMetadataOffset());
        }
        return response;
    }

    @Override
    public CreateTopicsResponse createTopics(List<NewTopic> topics, boolean validateOnly) {
        var request = CreateTopicsRequest.newBuilder();
        topics.forEach(topic -> request.addTopics(createRequest(topic, validateOnly)));
        var response = mutate(validateOnly, stub -> stub.createTopics(request.build()));
        for (var result : response.getTopicsList()) {
            if (!validateOnly && !result.hasError()) {
                nodes.recentChanges().onChanged(result.getName(), result.getMetadataOffset());
            }
        }
        return response;
    }

    private static CreateTopicRequest createRequest(NewTopic topic, boolean validateOnly) {
        return CreateTopicRequest.newBuilder()
                .setName(topic.name())
                .setPartitions(topic.numPartitions())
                .setReplicationFactor(topic.replicationFactor())
                .putAllConfigs(topic.configs())
                .addAllReplicaAssignment(replicaLists(topic.replicaAssignment()))
                .setValidateOnly(validateOnly)
                .build();
    }

    @Override
    public DeleteTopicResponse deleteTopic(String name) {
        return deleteTopic(name, ProtoConverter.topicRef(name));
    }

    @Override
    public DeleteTopicResponse deleteTopic(TopicDescription topic) {
        return deleteTopic(topic.getName(), byId(topic));
    }

    private static TopicRef byId(TopicDescription topic) {
        return TopicRef.newBuilder().setId(topic.getId()).build();
    }

    private DeleteTopicResponse deleteTopic(String name, TopicRef topic) {
        var request = DeleteTopicRequest.newBuilder().setTopic(topic).build();
        nodes.recentChanges().onDeleted(name);
        return mutate(stub -> stub.deleteTopic(request));
    }

    @Override
    public AlterTopicResponse alterTopic(String name, TopicChange change, boolean validateOnly) {
        return alterTopic(
                name, change, validateOnly ? AlterMode.VALIDATE_ONLY : AlterMode.KEEP_RECORDS);
    }

    @Override
    public AlterTopicResponse alterTopic(String name, TopicChange change, AlterMode mode) {
        return alterTopic(name, ProtoConverter.topicRef(name), change, mode, List.of());
    }

    @Override
    public AlterTopicResponse alterTopic(
            TopicDescription topic, TopicChange change, AlterMode mode) {
        var expected =
                ExpectedConfigs.of(
                        new ConfigResource.Topic(topic.getName()),
                        topic.getConfigsList(),
                        change.setConfigs(),
                        change.removeConfigs());
        return alterTopic(topic.getName(), byId(topic), change, mode, expected);
    }

    private AlterTopicResponse alterTopic(
            String name,
            TopicRef topic,
            TopicChange change,
            AlterMode mode,
            List<ExpectedConfig> expected) {
        var request =
                AlterTopicRequest.newBuilder()
                        .setTopic(topic)
                        .addAllExpectedConfigs(expected)
                        .setPartitions(change.partitions())
                        .putAllSetConfigs(change.setConfigs())
                        .addAllRemoveConfigs(change.removeConfigs())
                        .addAllReplicaAssignment(replicaLists(change.replicaAssignment()))
                        .setValidateOnly(mode == AlterMode.VALIDATE_ONLY)
                        .setAllowDeletion(mode == AlterMode.ALLOW_DELETION)
                        .setAllowKeyRemapping(change.allowsKeyRemapping())
                        .build();
        var response = mutate(request.getValidateOnly(), stub -> stub.alterTopic(request));
        if (!request.getValidateOnly()) {
            nodes.recentChanges().onChanged(name, response.getMetadataOffset());
        }
        return response;
    }

    @Override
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

    @Override
    public DeleteRecordsResponse deleteRecords(
            TopicDescription topic, Map<Integer, StartPosition> before) {
        var request = DeleteRecordsRequest.newBuilder();
        before.forEach(
                (partition, position) ->
                        request.addPartitionsBuilder()
                                .setTopic(byId(topic))
                                .setPartition(partition)
                                .setBefore(ProtoConverter.startPosition(position)));
        return mutate(stub -> stub.deleteRecords(request.build()));
    }

    @Override
    public ListTopicsResponse listTopics() {
        return listTopics(false);
    }

    @Override
    public ListTopicsResponse listTopics(boolean includeInternal) {
        var request = ListTopicsRequest.newBuilder().setIncludeInternal(includeInternal).build();
        return query(stub -> stub.listTopics(request));
    }

    @Override
    public DescribeTopicResponse describeTopic(String name) {
        var request = RetryingRpcClient.describeTopicRequest(nodes, name);
        var response = query(stub -> stub.describeTopic(request));
        nodes.onBrokersDiscovered(response.getBrokerAddressesList());
        return response.toBuilder().setTopic(offsets.withOffsets(response.getTopic())).build();
    }

    @Override
    public DescribeReplicasResponse describeReplicas(String topic) {
        var request =
                DescribeReplicasRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(topic))
                        .build();
        return query(stub -> stub.describeReplicas(request));
    }

    @Override
    public SalvagePartitionResponse salvagePartition(
            TopicPartition partition, SalvageMode mode, Duration timeout) {
        var request =
                SalvagePartitionRequest.newBuilder()
                        .setPartition(partitionRef(partition))
                        .setExecute(mode != SalvageMode.PREVIEW)
                        .setIgnoreUnavailable(mode == SalvageMode.EXECUTE_IGNORING_UNAVAILABLE)
                        .build();
        return mutate(
                !request.getExecute(),
                stub -> stub.withDeadlineAfter(timeout).salvagePartition(request));
    }

    @Override
    public ShareGroupAdmin shareGroups() {
        return new DefaultShareGroupAdmin(rpc);
    }

    @Override
    public ReassignmentAdmin reassignments() {
        return new DefaultReassignmentAdmin(rpc);
    }

    @Override
    public SecurityAdmin security() {
        return new DefaultSecurityAdmin(rpc);
    }

    @Override
    public DescribeConfigsResponse describeConfigs(ConfigResource scope) {
        var request =
                DescribeConfigsRequest.newBuilder().setScope(ProtoConverter.scope(scope)).build();
        return rpc.query(AdminServiceGrpc::newBlockingStub, stub -> stub.describeConfigs(request));
    }

    @Override
    public AlterConfigsResponse alterConfigs(
            ConfigResource scope, Map<String, String> set, List<String> remove) {
        return alterConfigs(scope, set, remove, AlterMode.KEEP_RECORDS);
    }

    @Override
    public AlterConfigsResponse alterConfigs(
            ConfigResource scope, Map<String, String> set, List<String> remove, AlterMode mode) {
        return alterConfigs(scope, set, remove, mode, List.of());
    }

    @Override
    public AlterConfigsResponse alterConfigs(
            ConfigResource scope,
            Map<String, String> set,
            List<String> remove,
            AlterMode mode,
            List<ConfigEntry> seen) {
        var request =
                AlterConfigsRequest.newBuilder()
                        .addAllExpected(ExpectedConfigs.of(scope, seen, set, remove))
                        .setScope(ProtoConverter.scope(scope))
                        .putAllSet(set)
                        .addAllRemove(remove)
                        .setValidateOnly(mode == AlterMode.VALIDATE_ONLY)
                        .setAllowDeletion(mode == AlterMode.ALLOW_DELETION)
                        .build();
        return mutate(request.getValidateOnly(), stub -> stub.alterConfigs(request));
    }

    @Override
    public ListQuarantineResponse listQuarantine(int nodeId) {
        var request = ListQuarantineRequest.newBuilder().setNodeId(nodeId).build();
        return rpc.query(AdminServiceGrpc::newBlockingStub, stub -> stub.listQuarantine(request));
    }

    @Override
    public ReadQuarantineResponse readQuarantine(String id, String pageToken) {
        var request = ReadQuarantineRequest.newBuilder().setId(id).setPageToken(pageToken).build();
        return rpc.query(AdminServiceGrpc::newBlockingStub, stub -> stub.readQuarantine(request));
    }

    @Override
    public DiscardQuarantineResponse discardQuarantine(String id) {
        var request = DiscardQuarantineRequest.newBuilder().setId(id).build();
        return mutate(stub -> stub.discardQuarantine(request));
    }

    @Override
    public DescribeClusterResponse describeCluster() {
        return describeCluster(false);
    }

    @Override
    public DescribeClusterResponse describeCluster(boolean queryNodes) {
        var request = DescribeClusterRequest.newBuilder().setIncludeNodeInfo(queryNodes).build();
        return query(stub -> stub.describeCluster(request));
    }

    @Override
    public DescribeClusterResponse discoverCluster() {
        var cluster = describeCluster();
        nodes.onBrokersDiscovered(
                cluster.getBrokersList().stream()
                        .filter(broker -> !broker.getFenced())
                        .map(BrokerDescription::getAddress)
                        .toList());
        return cluster;
    }

    @Override
    public DescribeClusterResponse describeTimeline(String earlierPosition) {
        var request =
                DescribeClusterRequest.newBuilder().setEarlierPosition(earlierPosition).build();
        return query(stub -> stub.describeCluster(request));
    }

    @Override
    public DescribeNodeConfigsResponse describeNodeConfigs(int nodeId) {
        var request = DescribeNodeConfigsRequest.newBuilder().setNodeId(nodeId).build();
        return query(stub -> stub.describeNodeConfigs(request));
    }

    @Override
    public DescribeQuorumResponse describeQuorum() {
        return query(stub -> stub.describeQuorum(DescribeQuorumRequest.getDefaultInstance()));
    }

    @Override
    public AlterVotersResponse alterVoters(List<Integer> nodeIds, boolean validateOnly) {
        return alterVoters(
                AlterVotersRequest.newBuilder()
                        .addAllNodeIds(nodeIds)
                        .setValidateOnly(validateOnly)
                        .build());
    }

    @Override
    public AlterVotersResponse alterVotersByOneStep(List<Integer> nodeIds) {
        return alterVoters(
                AlterVotersRequest.newBuilder().addAllNodeIds(nodeIds).setMaxSteps(1).build());
    }

    private AlterVotersResponse alterVoters(AlterVotersRequest request) {
        return changeVoters(stub -> stub.alterVoters(request));
    }

    @Override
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

    @Override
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

    @Override
    public RemoveVoterResponse removeVoter(int nodeId, String directoryId) {
        var request =
                RemoveVoterRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setDirectoryId(directoryId)
                        .build();
        return mutate(stub -> stub.removeVoter(request));
    }

    @Override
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

    @Override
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
        return chosen.stream().map(DefaultAdmin::partitionRef).toList();
    }

    @Override
    public ListLossesResponse listLosses(ListLossesRequest request) {
        return rpc.query(AdminServiceGrpc::newBlockingStub, stub -> stub.listLosses(request));
    }

    @Override
    public AcknowledgeLossResponse acknowledgeLoss(AcknowledgeLossRequest request) {
        return rpc.mutateIdempotently(
                AdminServiceGrpc::newBlockingStub, stub -> stub.acknowledgeLoss(request));
    }

    @Override
    public AttachRemoteLogResponse attachRemoteLog(AttachRemoteLogRequest request) {
        return rpc.mutateIdempotently(
                AdminServiceGrpc::newBlockingStub, stub -> stub.attachRemoteLog(request));
    }

    @Override
    public RemoveBrokerResponse removeBroker(int nodeId) {
        var request = RemoveBrokerRequest.newBuilder().setNodeId(nodeId).build();
        return mutate(stub -> stub.removeBroker(request));
    }

    @Override
    public DescribeNodesResponse describeNodes() {
        return rpc.query(
                ClusterStatusServiceGrpc::newBlockingStub,
                stub -> stub.describeNodes(DescribeNodesRequest.getDefaultInstance()));
    }

    @Override
    public ListConnectionsResponse listConnections(ListConnectionsRequest request) {
        return rpc.query(
                ClusterStatusServiceGrpc::newBlockingStub, stub -> stub.listConnections(request));
    }

    @Override
    public FinalizeUpgradeResponse finalizeUpgrade(int featureLevel, boolean validateOnly) {
        var request =
                FinalizeUpgradeRequest.newBuilder()
                        .setFeatureLevel(featureLevel)
                        .setValidateOnly(validateOnly)
                        .build();
        return rpc.mutateIdempotently(
                AdminServiceGrpc::newBlockingStub, stub -> stub.finalizeUpgrade(request));
    }

    @Override
    public GetMetadataResponse metadata(OptionalLong atOffset) {
        var request = GetMetadataRequest.newBuilder();
        atOffset.ifPresent(request::setAtOffset);
        return query(stub -> stub.getMetadata(request.build()));
    }

    @Override
    public MetadataWatch watchMetadata(OptionalLong afterOffset) {
        return new ReconnectingMetadataWatch(rpc, afterOffset);
    }

    @Override
    public ExplainPartitionResponse explainPartition(TopicPartition partition) {
        var request =
                ExplainPartitionRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .build();
        return explain(stub -> stub.explainPartition(request));
    }

    @Override
    public ExplainRecordResponse explainRecord(TopicPartition partition, long offset) {
        return explainRecord(partition, offset, "");
    }

    @Override
    public ExplainRecordResponse explainRecord(
            TopicPartition partition, long offset, String group) {
        var request =
                ExplainRecordRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .setOffset(offset)
                        .setGroup(group)
                        .build();
        return explain(stub -> stub.explainRecord(request));
    }

    @Override
    public ExplainGroupResponse explainGroup(String group) {
        var request = ExplainGroupRequest.newBuilder().setGroup(group).build();
        return explain(stub -> stub.explainGroup(request));
    }

    @Override
    public ExplainClusterResponse explainCluster() {
        return explain(stub -> stub.explainCluster(ExplainClusterRequest.getDefaultInstance()));
    }

    @Override
    public ListChangesResponse listChanges(String text, int maxResults) {
        var request = ListChangesRequest.newBuilder().setText(text).setMax(maxResults).build();
        return rpc.query(
                ClusterStatusServiceGrpc::newBlockingStub, stub -> stub.listChanges(request));
    }

    @Override
    public ListAuditEventsResponse listAuditEvents(ListAuditEventsRequest request) {
        return rpc.query(AuditServiceGrpc::newBlockingStub, stub -> stub.listAuditEvents(request));
    }

    @Override
    public GetServerInfoResponse serverInfo() {
        return query(stub -> stub.getServerInfo(GetServerInfoRequest.getDefaultInstance()));
    }

    @Override
    public ListGroupsResponse listGroups() {
        return queryGroups(stub -> stub.listGroups(ListGroupsRequest.getDefaultInstance()));
    }

    @Override
    public DescribeGroupResponse describeGroup(String group) {
        var request = DescribeGroupRequest.newBuilder().setGroup(group).build();
        return queryGroups(stub -> stub.describeGroup(request));
    }

    @Override
    public FetchOffsetsResponse listGroupOffsets(
            String group, Collection<TopicPartition> partitions) {
        var request = FetchOffsetsRequest.newBuilder().setGroup(group);
        partitions.stream()
                .distinct()
                .map(DefaultAdmin::partitionRef)
                .forEach(request::addPartitions);
        return queryGroups(stub -> stub.fetchOffsets(request.build()));
    }

    @Override
    public DeleteGroupResponse deleteGroup(String group) {
        var request = DeleteGroupRequest.newBuilder().setGroup(group).build();
        return mutateGroups(stub -> stub.deleteGroup(request));
    }

    @Override
    public CommitOffsetsResponse alterGroupOffsets(
            String group, Map<TopicPartition, Long> offsets) {
        return alterGroupOffsets(group, offsets, Map.of());
    }

    @Override
    public CommitOffsetsResponse alterGroupOffsets(
            String group, Map<TopicPartition, Long> offsets, Map<TopicPartition, String> metadata) {
        return setOffsets(
                CommitOffsetsRequest.newBuilder().setGroup(group).setIsReset(true),
                offsets,
                metadata);
    }

    @Override
    public CommitOffsetsResponse commitGroupOffsets(
            String group, Map<TopicPartition, Long> offsets, Map<TopicPartition, String> metadata) {
        return setOffsets(CommitOffsetsRequest.newBuilder().setGroup(group), offsets, metadata);
    }

    private CommitOffsetsResponse setOffsets(
            CommitOffsetsRequest.Builder request,
            Map<TopicPartition, Long> offsets,
            Map<TopicPartition, String> metadata) {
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

    @Override
    public CommitOffsetsResponse deleteGroupOffsets(
            String group, Collection<TopicPartition> partitions) {
        var request = CommitOffsetsRequest.newBuilder().setGroup(group);
        partitions.forEach(partition -> request.addRemoved(partitionRef(partition)));
        return mutateGroups(stub -> stub.commitOffsets(request.build()));
    }

    @Override
    public List<OffsetReset> resetOffsets(
            String group,
            Collection<TopicPartition> partitions,
            StartPosition position,
            boolean dryRun) {
        return applyUnlessDryRun(
                group, resetPlannerFor(group).resetTo(partitions, position), dryRun);
    }

    @Override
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

    @Override
    public List<TransactionDescription> listTransactions() {
        return listTransactions(ListTransactionsRequest.getDefaultInstance());
    }

    @Override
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

    @Override
    public DescribeTransactionResponse describeTransaction(String transactionalId) {
        var request =
                DescribeTransactionRequest.newBuilder().setTransactionalId(transactionalId).build();
        return rpc.query(
                TransactionServiceGrpc::newBlockingStub, stub -> stub.describeTransaction(request));
    }

    @Override
    public AbortTransactionResponse abortTransaction(String transactionalId) {
        var request =
                AbortTransactionRequest.newBuilder().setTransactionalId(transactionalId).build();
        return rpc.mutate(
                TransactionServiceGrpc::newBlockingStub, stub -> stub.abortTransaction(request));
    }

    @Override
    public List<TopicPartition> partitionsFor(String topic) {
        var request = RetryingRpcClient.describeTopicRequest(nodes, topic);
        return query(stub -> stub.describeTopic(request)).getTopic().getPartitionsList().stream()
                .map(partition -> new TopicPartition(topic, partition.getPartition()))
                .toList();
    }

    private static List<ReplicaList> replicaLists(List<List<Integer>> assignment) {
        return assignment.stream()
                .map(nodeIds -> ReplicaList.newBuilder().addAllNodeIds(nodeIds).build())
                .toList();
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

    private <T> T mutate(boolean isDryRun, Function<AdminServiceBlockingStub, T> change) {
        return isDryRun
                ? rpc.mutateIdempotently(AdminServiceGrpc::newBlockingStub, change)
                : mutate(change);
    }

    private <T> T mutate(Function<AdminServiceBlockingStub, T> change) {
        return rpc.mutate(AdminServiceGrpc::newBlockingStub, change);
    }
}
