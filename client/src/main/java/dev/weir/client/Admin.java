// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.AddVoterRequest;
import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.AlterConfigsResponse;
import dev.weir.api.v1.AlterTopicRequest;
import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.DeleteOrphanedPartitionsRequest;
import dev.weir.api.v1.DeleteRecordsRequest;
import dev.weir.api.v1.DeleteTopicRequest;
import dev.weir.api.v1.DescribeClusterRequest;
import dev.weir.api.v1.DescribeConfigsRequest;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.DescribeReplicasRequest;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.ElectLeadersRequest;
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
import dev.weir.api.v1.GetMetadataRequest;
import dev.weir.api.v1.GetMetadataResponse;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc.GroupServiceBlockingStub;
import dev.weir.api.v1.HistoryEntry;
import dev.weir.api.v1.ListChangesRequest;
import dev.weir.api.v1.ListGroupsRequest;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.MetadataServiceGrpc.MetadataServiceBlockingStub;
import dev.weir.api.v1.OrphanedPartition;
import dev.weir.api.v1.PartitionRef;
import dev.weir.api.v1.RecordsToDelete;
import dev.weir.api.v1.RemoveBrokerRequest;
import dev.weir.api.v1.RemoveVoterRequest;
import dev.weir.api.v1.SalvagePartitionRequest;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Looks at a cluster and changes it. Every call blocks until it is answered, at most for the
/// request timeout; a change that is answered is committed. Any thread.
///
/// Questions are asked again while the cluster is not ready or not reached. A change is sent again
/// only after an answer that says it was not made.
///
/// Every method throws [ClientException]: `Refused` with the server's reason, or `Unreachable`.
public final class Admin {

    private final RetryingRpcClient rpc;
    private final PartitionOffsetsFetcher offsets;

    Admin(ConnectionConfig config, NodeConnections nodes) {
        this.rpc = new RetryingRpcClient(nodes, config.requestTimeout());
        this.offsets = new PartitionOffsetsFetcher(nodes);
    }

    /// Creates a topic.
    ///
    /// @param validateOnly checks everything and changes nothing
    public TopicDescription createTopic(NewTopic topic, boolean validateOnly) {
        var request =
                CreateTopicRequest.newBuilder()
                        .setName(topic.name())
                        .setPartitions(topic.numPartitions())
                        .setReplicationFactor(topic.replicationFactor())
                        .putAllConfigs(topic.configs())
                        .setValidateOnly(validateOnly)
                        .build();
        var response = mutate(stub -> stub.createTopic(request));
        return ProtoConverter.topic(response.getTopic(), response.getMetadataOffset());
    }

    /// Deletes a topic and its records.
    ///
    /// @return metadata offset of the deletion
    public long deleteTopic(String name) {
        var request =
                DeleteTopicRequest.newBuilder().setTopic(ProtoConverter.topicRef(name)).build();
        return mutate(stub -> stub.deleteTopic(request)).getMetadataOffset();
    }

    /// Adds partitions, sets and removes configs, with [AlterMode#KEEP_RECORDS].
    ///
    /// @param validateOnly checks everything and changes nothing
    public AlteredTopic alterTopic(String name, TopicChange change, boolean validateOnly) {
        return alterTopic(
                name, change, validateOnly ? AlterMode.VALIDATE_ONLY : AlterMode.KEEP_RECORDS);
    }

    /// Adds partitions, sets and removes configs. Durations and sizes may have a unit, such as
    /// `7d`.
    public AlteredTopic alterTopic(String name, TopicChange change, AlterMode mode) {
        var request =
                AlterTopicRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(name))
                        .setPartitions(change.partitions())
                        .putAllSetConfigs(change.setConfigs())
                        .addAllRemoveConfigs(change.removeConfigs())
                        .setValidateOnly(mode == AlterMode.VALIDATE_ONLY)
                        .setAllowDeletion(mode == AlterMode.ALLOW_DELETION)
                        .build();
        var response = mutate(stub -> stub.alterTopic(request));
        return new AlteredTopic(
                ProtoConverter.topic(response.getTopic(), response.getMetadataOffset()),
                List.copyOf(response.getWarningsList()),
                response.getDeletionPlan());
    }

    /// Deletes the oldest records of partitions. They never come back, whoever leads later; records
    /// of a topic that is only compacted cannot be deleted.
    ///
    /// @param before the first record that stays, by partition; [StartPosition#LATEST] deletes all
    ///   that is committed
    /// @return one result a partition, in the order of the map
    public List<DeletedRecords> deleteRecords(Map<TopicPartition, StartPosition> before) {
        var request = DeleteRecordsRequest.newBuilder();
        before.forEach(
                (partition, position) ->
                        request.addPartitions(
                                RecordsToDelete.newBuilder()
                                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                                        .setPartition(partition.partition())
                                        .setBefore(ProtoConverter.startPosition(position))));
        return mutate(stub -> stub.deleteRecords(request.build())).getPartitionsList().stream()
                .map(ProtoConverter::deletedRecords)
                .toList();
    }

    /// All topics, by name.
    public List<TopicListing> listTopics(boolean includeInternal) {
        var request = ListTopicsRequest.newBuilder().setIncludeInternal(includeInternal).build();
        return query(stub -> stub.listTopics(request)).getTopicsList().stream()
                .map(ProtoConverter::listing)
                .toList();
    }

    /// One topic in full.
    public TopicDescription describeTopic(String name) {
        var request =
                DescribeTopicRequest.newBuilder().setTopic(ProtoConverter.topicRef(name)).build();
        var response = query(stub -> stub.describeTopic(request));
        return ProtoConverter.topic(
                offsets.withOffsets(response.getTopic()), response.getMetadataOffset());
    }

    /// What the replicas of a topic take of their nodes' disks: by partition, then by node. Those
    /// of nodes that do not answer are missing.
    public List<ReplicaUsage> describeReplicas(String topic) {
        var request =
                DescribeReplicasRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(topic))
                        .build();
        return query(stub -> stub.describeReplicas(request)).getReplicasList().stream()
                .map(ReplicaUsage::of)
                .toList();
    }

    /// Brings back a partition that has no leader because its replicas have lost files. It keeps
    /// every record that any replica still has, and never reuses an offset.
    ///
    /// @param timeout replaces the request timeout, because each replica reads its whole log
    public SalvageResult salvagePartition(
            TopicPartition partition, SalvageResult.Mode mode, Duration timeout) {
        var request =
                SalvagePartitionRequest.newBuilder()
                        .setPartition(partitionRef(partition))
                        .setExecute(mode != SalvageResult.Mode.PREVIEW)
                        .setIgnoreUnavailable(
                                mode == SalvageResult.Mode.EXECUTE_IGNORING_UNAVAILABLE)
                        .build();
        return SalvageResult.of(
                mutate(stub -> stub.withDeadlineAfter(timeout).salvagePartition(request)));
    }

    /// The configuration of a scope.
    public List<ConfigValue> describeConfigs(ConfigResource scope) {
        var request =
                DescribeConfigsRequest.newBuilder().setScope(ProtoConverter.scope(scope)).build();
        var response =
                rpc.query(
                        channel ->
                                rpc.withAttemptDeadline(AdminServiceGrpc.newBlockingStub(channel))
                                        .describeConfigs(request));
        return response.getConfigsList().stream().map(ProtoConverter::config).toList();
    }

    /// Sets and removes configuration keys of a scope, all or nothing, with
    /// [AlterMode#KEEP_RECORDS].
    ///
    /// @return metadata offset of the change
    public long alterConfigs(ConfigResource scope, Map<String, String> set, List<String> remove) {
        return alterConfigs(scope, set, remove, AlterMode.KEEP_RECORDS).getMetadataOffset();
    }

    /// Sets and removes configuration keys of a scope, all or nothing.
    ///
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

    /// Lists, and optionally deletes, the partition directories of a node that belong to earlier
    /// metadata.
    ///
    /// @param topicIds the topics to select; empty selects all
    /// @param allowDeletion whether to delete them, which cannot be undone
    public List<OrphanedPartition> deleteOrphanedPartitions(
            int nodeId, List<String> topicIds, boolean allowDeletion) {
        var request =
                DeleteOrphanedPartitionsRequest.newBuilder()
                        .setNodeId(nodeId)
                        .addAllTopicIds(topicIds)
                        .setAllowDeletion(allowDeletion)
                        .build();
        return mutate(stub -> stub.deleteOrphanedPartitions(request)).getPartitionsList();
    }

    /// The nodes, as the metadata have them.
    public ClusterDescription describeCluster() {
        return describeCluster(false);
    }

    /// The nodes.
    ///
    /// @param queryNodes whether each is asked what it runs and what its clock shows; takes 2 s
    ///   where one is silent
    public ClusterDescription describeCluster(boolean queryNodes) {
        var request = DescribeClusterRequest.newBuilder().setIncludeNodeInfo(queryNodes).build();
        return ProtoConverter.cluster(query(stub -> stub.describeCluster(request)));
    }

    /// The metadata quorum.
    public QuorumDescription describeQuorum() {
        return ProtoConverter.quorum(
                query(stub -> stub.describeQuorum(DescribeQuorumRequest.getDefaultInstance())));
    }

    /// Adds a voter, which runs and waits for it, to the metadata quorum.
    ///
    /// @param directoryId of its metadata directory, as `weir format` printed it
    /// @param host where the other voters reach it
    public List<QuorumDescription.Voter> addVoter(
            int nodeId, String directoryId, String host, int port) {
        var request =
                AddVoterRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setDirectoryId(directoryId)
                        .setHost(host)
                        .setPort(port)
                        .build();
        return ProtoConverter.voters(mutate(stub -> stub.addVoter(request)).getVotersList());
    }

    /// Removes a voter, live or lost, from the metadata quorum.
    public List<QuorumDescription.Voter> removeVoter(int nodeId, String directoryId) {
        var request =
                RemoveVoterRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setDirectoryId(directoryId)
                        .build();
        return ProtoConverter.voters(mutate(stub -> stub.removeVoter(request)).getVotersList());
    }

    /// Gives partitions back to their preferred leaders, or has any live replica lead where nobody
    /// does, which loses records.
    ///
    /// @param topic null for all topics
    /// @param partitions of the topic; empty for all of them
    /// @return partitions that have another leader now
    public List<TopicPartition> electLeaders(
            @Nullable String topic, List<Integer> partitions, boolean unclean) {
        var request =
                ElectLeadersRequest.newBuilder()
                        .setType(
                                unclean
                                        ? ElectionType.ELECTION_TYPE_UNCLEAN
                                        : ElectionType.ELECTION_TYPE_PREFERRED);
        if (topic != null) {
            var chosen =
                    partitions.isEmpty()
                            ? partitionsFor(topic)
                            : partitions.stream()
                                    .map(number -> new TopicPartition(topic, number))
                                    .toList();
            chosen.forEach(partition -> request.addPartitions(partitionRef(partition)));
        }
        return mutate(stub -> stub.electLeaders(request.build())).getElectedList().stream()
                .map(elected -> new TopicPartition(elected.getTopic(), elected.getPartition()))
                .toList();
    }

    /// Forgets a broker that is down for good and holds no replicas.
    ///
    /// @return metadata offset of the change
    public long removeBroker(int nodeId) {
        var request = RemoveBrokerRequest.newBuilder().setNodeId(nodeId).build();
        return mutate(stub -> stub.removeBroker(request)).getMetadataOffset();
    }

    /// The whole metadata, as the wire has it.
    ///
    /// @param atOffset as it was at this metadata offset; empty: now
    public GetMetadataResponse metadata(OptionalLong atOffset) {
        var request = GetMetadataRequest.newBuilder();
        atOffset.ifPresent(request::setAtOffset);
        return query(stub -> stub.getMetadata(request.build()));
    }

    /// Follows the metadata.
    ///
    /// @param afterOffset go on after this metadata offset; empty: begin with a snapshot
    public MetadataWatch watchMetadata(OptionalLong afterOffset) {
        return new ReconnectingMetadataWatch(rpc, afterOffset);
    }

    /// Why a partition is unavailable, under-replicated or behind, as the wire has it: a finding
    /// has a code for programs and a sentence for people. Any node may be asked.
    public ExplainPartitionResponse explainPartition(TopicPartition partition) {
        var request =
                ExplainPartitionRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .build();
        return explain(stub -> stub.explainPartition(request));
    }

    /// What became of one offset: whether consumers are given it, and why not. The record itself is
    /// not in the answer.
    ///
    /// @param offset 0 or more; there need not be a record
    public ExplainRecordResponse explainRecord(TopicPartition partition, long offset) {
        var request =
                ExplainRecordRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .setOffset(offset)
                        .build();
        return explain(stub -> stub.explainRecord(request));
    }

    /// Why a consumer group does not read, is behind or does not settle.
    public ExplainGroupResponse explainGroup(String group) {
        var request = ExplainGroupRequest.newBuilder().setGroup(group).build();
        return explain(stub -> stub.explainGroup(request));
    }

    /// Whether all is well in the whole cluster, and if not, who has to do something.
    public ExplainClusterResponse explainCluster() {
        return explain(stub -> stub.explainCluster(ExplainClusterRequest.getDefaultInstance()));
    }

    /// What was changed in the cluster, and by whom, the newest first.
    ///
    /// @param text that a change's words have in them; empty: all
    /// @param maxResults at least 1
    public List<HistoryEntry> listChanges(String text, int maxResults) {
        var request = ListChangesRequest.newBuilder().setText(text).setMax(maxResults).build();
        return rpc.query(
                        channel ->
                                rpc.withAttemptDeadline(
                                                ClusterStatusServiceGrpc.newBlockingStub(channel))
                                        .listChanges(request))
                .getChangesList();
    }

    /// The node that answers, and its limits.
    public ServerInfo serverInfo() {
        return ProtoConverter.serverInfo(
                query(stub -> stub.getServerInfo(GetServerInfoRequest.getDefaultInstance())));
    }

    /// All consumer groups, by name.
    public List<GroupListing> listGroups() {
        return queryGroups(stub -> stub.listGroups(ListGroupsRequest.getDefaultInstance()))
                .getGroupsList()
                .stream()
                .map(GroupProtoConverter::listing)
                .toList();
    }

    /// One consumer group in full: members, offsets, lag. `Refused` with `UNKNOWN_GROUP` if it has
    /// neither members nor offsets.
    public GroupDescription describeGroup(String group) {
        var request = DescribeGroupRequest.newBuilder().setGroup(group).build();
        return GroupProtoConverter.group(queryGroups(stub -> stub.describeGroup(request)));
    }

    /// Forgets a consumer group and its offsets. `Refused` with `GROUP_NOT_EMPTY` while it has
    /// members.
    public void deleteGroup(String group) {
        var request = DeleteGroupRequest.newBuilder().setGroup(group).build();
        mutateGroups(stub -> stub.deleteGroup(request));
    }

    /// Sets where a consumer group goes on, all or nothing; makes the group if there is none.
    /// `Refused` with `GROUP_NOT_EMPTY` while a member owns one of the partitions.
    ///
    /// @param offsets of the next record to read
    public void alterGroupOffsets(String group, Map<TopicPartition, Long> offsets) {
        alterGroupOffsets(group, offsets, Map.of());
    }

    /// The same, with what the group's programs keep beside their offsets.
    ///
    /// @param offsets of the next record to read
    /// @param metadata at most 4096 characters for a partition; may lack some
    public void alterGroupOffsets(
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
        mutateGroups(stub -> stub.commitOffsets(request.build()));
    }

    /// Forgets how far a consumer group got in these partitions: it begins there as if it had never
    /// read them. Refused like [#alterGroupOffsets].
    public void deleteGroupOffsets(String group, Collection<TopicPartition> partitions) {
        var request = CommitOffsetsRequest.newBuilder().setGroup(group);
        partitions.forEach(partition -> request.addRemoved(partitionRef(partition)));
        mutateGroups(stub -> stub.commitOffsets(request.build()));
    }

    /// Has a consumer group go on elsewhere. Refused like [#alterGroupOffsets].
    ///
    /// @param partitions [#partitionsFor] names those of a whole topic
    /// @param position of each partition; an offset outside of the log becomes the nearest one in
    ///   it
    /// @param dryRun says what would change, also while members own the partitions, and changes
    ///   nothing
    /// @return one for each partition, in their order
    public List<OffsetReset> resetOffsets(
            String group,
            Collection<TopicPartition> partitions,
            StartPosition position,
            boolean dryRun) {
        return applyUnlessDryRun(
                group, resetPlannerFor(group).resetTo(partitions, position), dryRun);
    }

    /// Has a consumer group read records again, or leave some out. Refused like
    /// [#alterGroupOffsets].
    ///
    /// @param records in each partition: negative to go back, positive to go on, from the committed
    ///   offset, or from the log start where nothing was committed; never beyond the log
    /// @param dryRun as in [#resetOffsets]
    /// @return one for each partition, in their order
    public List<OffsetReset> shiftOffsets(
            String group, Collection<TopicPartition> partitions, long records, boolean dryRun) {
        return applyUnlessDryRun(
                group, resetPlannerFor(group).shiftBy(partitions, records), dryRun);
    }

    private OffsetResetPlanner resetPlannerFor(String group) {
        try {
            return new OffsetResetPlanner(rpc, describeGroup(group).partitions());
        } catch (ClientException.Rejected e) {
            if (e.reason().equals("UNKNOWN_GROUP")) {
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

    /// All partitions of a topic, ascending.
    public List<TopicPartition> partitionsFor(String topic) {
        var request =
                DescribeTopicRequest.newBuilder().setTopic(ProtoConverter.topicRef(topic)).build();
        return query(stub -> stub.describeTopic(request)).getTopic().getPartitionsList().stream()
                .map(partition -> new TopicPartition(topic, partition.getPartition()))
                .toList();
    }

    private static PartitionRef partitionRef(TopicPartition partition) {
        return PartitionRef.newBuilder()
                .setTopic(ProtoConverter.topicRef(partition.topic()))
                .setPartition(partition.partition())
                .build();
    }

    private <T> T queryGroups(Function<GroupServiceBlockingStub, T> call) {
        return rpc.query(
                channel ->
                        call.apply(
                                rpc.withAttemptDeadline(
                                        GroupServiceGrpc.newBlockingStub(channel))));
    }

    private <T> void mutateGroups(Function<GroupServiceBlockingStub, T> change) {
        var unused =
                rpc.mutate(
                        channel ->
                                change.apply(
                                        rpc.withDeadline(
                                                GroupServiceGrpc.newBlockingStub(channel))));
    }

    private <T> T query(Function<MetadataServiceBlockingStub, T> call) {
        return rpc.query(
                channel ->
                        call.apply(
                                rpc.withAttemptDeadline(
                                        MetadataServiceGrpc.newBlockingStub(channel))));
    }

    private <T> T explain(Function<ExplainServiceBlockingStub, T> call) {
        return rpc.query(
                channel ->
                        call.apply(
                                rpc.withAttemptDeadline(
                                        ExplainServiceGrpc.newBlockingStub(channel))));
    }

    private <T> T mutate(Function<AdminServiceBlockingStub, T> change) {
        return rpc.mutate(
                channel ->
                        change.apply(rpc.withDeadline(AdminServiceGrpc.newBlockingStub(channel))));
    }
}
