// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.AbortTransactionResponse;
import dev.weir.api.v1.AcknowledgeLossRequest;
import dev.weir.api.v1.AcknowledgeLossResponse;
import dev.weir.api.v1.AddVoterResponse;
import dev.weir.api.v1.AlterConfigsResponse;
import dev.weir.api.v1.AlterTopicResponse;
import dev.weir.api.v1.AlterVotersResponse;
import dev.weir.api.v1.AttachRemoteLogRequest;
import dev.weir.api.v1.AttachRemoteLogResponse;
import dev.weir.api.v1.CommitOffsetsResponse;
import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.CreateTopicResponse;
import dev.weir.api.v1.CreateTopicsResponse;
import dev.weir.api.v1.DeleteGroupResponse;
import dev.weir.api.v1.DeleteRecordsResponse;
import dev.weir.api.v1.DeleteTopicResponse;
import dev.weir.api.v1.DescribeClusterResponse;
import dev.weir.api.v1.DescribeConfigsResponse;
import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.DescribeNodeConfigsResponse;
import dev.weir.api.v1.DescribeNodesResponse;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.DescribeReplicasResponse;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.DescribeTransactionResponse;
import dev.weir.api.v1.DiscardQuarantineResponse;
import dev.weir.api.v1.ElectLeadersResponse;
import dev.weir.api.v1.ExplainClusterResponse;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.FetchOffsetsResponse;
import dev.weir.api.v1.FinalizeUpgradeResponse;
import dev.weir.api.v1.GetMetadataResponse;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.ListAuditEventsRequest;
import dev.weir.api.v1.ListAuditEventsResponse;
import dev.weir.api.v1.ListChangesResponse;
import dev.weir.api.v1.ListConnectionsRequest;
import dev.weir.api.v1.ListConnectionsResponse;
import dev.weir.api.v1.ListGroupsResponse;
import dev.weir.api.v1.ListLossesRequest;
import dev.weir.api.v1.ListLossesResponse;
import dev.weir.api.v1.ListQuarantineResponse;
import dev.weir.api.v1.ListTopicsResponse;
import dev.weir.api.v1.ReadQuarantineResponse;
import dev.weir.api.v1.RemoveBrokerResponse;
import dev.weir.api.v1.RemoveVoterResponse;
import dev.weir.api.v1.ReplaceVoterResponse;
import dev.weir.api.v1.SalvagePartitionResponse;
import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.TransactionDescription;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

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
/// Reads and idempotent changes are retried while the cluster is unreachable or not ready. Any
/// other change is retried only after a response which shows that it was not applied (see
/// [RetryPolicy]).
///
/// Every method can throw a [ClientException]:
///
/// - [ClientException.Rejected] carries the server's reason (see `docs/reference/errors.md`). With
///   `CHANGE_OUTCOME_UNKNOWN`, the change may or may not have been applied. The same holds if its
///   cause is `Unreachable`: an earlier attempt of an idempotent change then got no response.
/// - [ClientException.Unreachable] means that no response arrived in time, and that the method can
///   be called again. An idempotent change may or may not have been applied.
/// - [ClientException.OutcomeUnknown] means that any other change got no response. It may or may
///   not have been applied.
public interface Admin {

    /// Creates a topic and returns its description.
    ///
    /// @throws ClientException.Rejected with `TOPIC_EXISTS` if the name is in use
    CreateTopicResponse createTopic(NewTopic topic);

    /// Like [#createTopic(NewTopic)], but can also only validate the request.
    ///
    /// @param validateOnly whether to validate the request without creating the topic
    /// @return the new topic, or the topic that would be created
    CreateTopicResponse createTopic(NewTopic topic, boolean validateOnly);

    /// Creates several topics in one request, which is much faster than one request for each.
    ///
    /// @param topics at most 1,000
    /// @param validateOnly whether to validate each topic without creating it
    /// @return one result per topic, in order. Check `hasError()`, because topics can fail
    ///   individually; those that fail are not retried
    /// @throws ClientException.Rejected with `ACL_DENIED` unless the user may create all of them
    CreateTopicsResponse createTopics(List<NewTopic> topics, boolean validateOnly);

    /// Deletes a topic and all of its records. This cannot be undone.
    ///
    /// @return the metadata offset of the deletion
    DeleteTopicResponse deleteTopic(String name);

    /// Deletes a topic that [#describeTopic] has returned. Fails with `UNKNOWN_TOPIC_ID` if it has
    /// been deleted since, even if another topic has its name.
    DeleteTopicResponse deleteTopic(TopicDescription topic);

    /// Adds partitions to a topic and changes its configuration, with [AlterMode#KEEP_RECORDS]. A
    /// change that would delete stored records is rejected.
    ///
    /// @param validateOnly whether to validate the change without applying it
    /// @return the topic after the change, with any warnings
    AlterTopicResponse alterTopic(String name, TopicChange change, boolean validateOnly);

    /// Atomically adds partitions to a topic and sets or removes configuration values. Durations
    /// and sizes may have a unit, such as `7d`.
    ///
    /// @param mode whether to apply the change, and whether it may delete stored records
    /// @return the topic after the change, with any warnings and the records that the change
    ///   deletes
    AlterTopicResponse alterTopic(String name, TopicChange change, AlterMode mode);

    /// Changes a topic that an earlier call has described. Fails with `UNKNOWN_TOPIC_ID` if it has
    /// been deleted since, and with `PRECONDITION_FAILED` if one of the changed keys has another
    /// override.
    AlterTopicResponse alterTopic(TopicDescription topic, TopicChange change, AlterMode mode);

    /// Deletes the records before a position in each partition (KIP-107). The deletion is
    /// permanent, even across leader changes. Records cannot be deleted from a topic whose cleanup
    /// policy is only `compact`.
    ///
    /// @param before the first record to keep in each partition; [StartPosition#LATEST] deletes all
    ///   committed records
    /// @return one result per partition, in the map's iteration order. Check
    ///   [AdminResults#failure], because partitions can fail individually.
    DeleteRecordsResponse deleteRecords(Map<TopicPartition, StartPosition> before);

    /// Deletes records of a topic that [#describeTopic] has returned. Fails with `UNKNOWN_TOPIC_ID`
    /// if it has been deleted since.
    ///
    /// @param before the first record to keep, by partition
    DeleteRecordsResponse deleteRecords(TopicDescription topic, Map<Integer, StartPosition> before);

    /// Returns all topics except Weir's internal ones, sorted by name.
    ListTopicsResponse listTopics();

    /// Returns all topics, sorted by name.
    ///
    /// @param includeInternal whether to include Weir's internal topics
    ListTopicsResponse listTopics(boolean includeInternal);

    /// Returns the description of a topic, including the replicas, leader and offsets of each
    /// partition.
    DescribeTopicResponse describeTopic(String name);

    /// Returns the disk usage of a topic's replicas, sorted by partition and then by node. Replicas
    /// on nodes that do not respond are omitted.
    DescribeReplicasResponse describeReplicas(String topic);

    /// Recovers a partition that is offline because its replicas have lost files. The salvage keeps
    /// every record that any replica still has, and never reuses an offset. It also gives up
    /// corrupt records that no in-sync replica can repair; the partition is offline meanwhile.
    ///
    /// @param mode whether to preview or execute the salvage
    /// @param timeout used instead of the request timeout, because each replica reads its whole log
    /// @return the offsets of the rebuilt log and the ranges that are lost
    SalvagePartitionResponse salvagePartition(
            TopicPartition partition, SalvageMode mode, Duration timeout);

    /// Returns the operations that move replicas between nodes: reassigning partitions, changing
    /// the replication factor, balancing the cluster and decommissioning a node.
    ReassignmentAdmin reassignments();

    /// Returns the operations on share groups, which serve topics as work queues.
    ShareGroupAdmin shareGroups();

    /// Returns the operations on users, ACLs and quotas.
    SecurityAdmin security();

    /// Returns the effective configuration of a resource, with the source of each value.
    DescribeConfigsResponse describeConfigs(ConfigResource scope);

    /// Atomically sets and removes configuration values of a resource, with
    /// [AlterMode#KEEP_RECORDS]. A change that would delete stored records is rejected.
    ///
    /// @param set the values to set, by key
    /// @param remove the keys whose value at this resource is removed
    /// @return the metadata offset of the change
    AlterConfigsResponse alterConfigs(
            ConfigResource scope, Map<String, String> set, List<String> remove);

    /// Atomically sets and removes configuration values of a resource.
    ///
    /// @param set the values to set, by key
    /// @param remove the keys whose value at this resource is removed
    /// @param mode whether to apply the change, and whether it may delete stored records
    /// @return the metadata offset of the change, and the stored records that it deletes
    AlterConfigsResponse alterConfigs(
            ConfigResource scope, Map<String, String> set, List<String> remove, AlterMode mode);

    /// Like [#alterConfigs(ConfigResource, Map, List, AlterMode)], but fails with
    /// `PRECONDITION_FAILED` if the resource's own value of a changed key is no longer that in
    /// `seen`.
    ///
    /// @param seen what [#describeConfigs] has returned for the resource
    AlterConfigsResponse alterConfigs(
            ConfigResource scope,
            Map<String, String> set,
            List<String> remove,
            AlterMode mode,
            List<ConfigEntry> seen);

    /// Lists the records that nodes keep in quarantine because they may be the last copy. The
    /// response names the nodes that did not respond.
    ///
    /// @param nodeId the only node to list, or 0 for all
    ListQuarantineResponse listQuarantine(int nodeId);

    /// Reads a page of a quarantine entry. Its batches include transaction markers and aborted
    /// records.
    ///
    /// @param pageToken empty for the first page; otherwise from the previous response
    ReadQuarantineResponse readQuarantine(String id, String pageToken);

    /// Deletes a quarantine entry, which cannot be undone.
    DiscardQuarantineResponse discardQuarantine(String id);

    /// Returns the cluster id, the active controller and the registered brokers, from the metadata
    /// alone.
    DescribeClusterResponse describeCluster();

    /// Returns the cluster id, the active controller and the registered brokers.
    ///
    /// @param queryNodes whether to also ask each broker for its version and clock status. An
    ///   unresponsive broker delays the call by 2 seconds.
    DescribeClusterResponse describeCluster(boolean queryNodes);

    /// Like [#describeCluster()], but also adds the live brokers to the addresses that later
    /// requests fall back to. Call it before a long operation that must outlast the bootstrap node.
    /// With [LeaderRouting#VIA_BOOTSTRAP], no addresses are added.
    DescribeClusterResponse discoverCluster();

    /// Returns the timeline position of the cluster's metadata, and its relation to an earlier
    /// position. This shows whether the cluster has since been formed again or rolled back, which
    /// its id does not.
    ///
    /// @param earlierPosition the position from an earlier call, or an empty string
    DescribeClusterResponse describeTimeline(String earlierPosition);

    /// Returns the state of the metadata quorum, including its leader and voters.
    DescribeQuorumResponse describeQuorum();

    /// Returns all configs that a node runs with, including those of its configuration file. The
    /// response marks them as unknown if that node does not respond.
    ///
    /// @throws ClientException.Rejected with `UNKNOWN_BROKER`
    DescribeNodeConfigsResponse describeNodeConfigs(int nodeId);

    /// Makes exactly the given nodes the voters of the metadata quorum, in one or more safe steps.
    /// No node is restarted. After a failure, calling it again continues the change.
    ///
    /// @param nodeIds 1 to 9 distinct ids of running brokers
    /// @param validateOnly whether to check and plan the change without making it
    AlterVotersResponse alterVoters(List<Integer> nodeIds, boolean validateOnly);

    /// Like [#alterVoters(List, boolean)], but commits only the next step, so that the caller can
    /// report progress. The change is complete when the result has at most one step.
    AlterVotersResponse alterVotersByOneStep(List<Integer> nodeIds);

    /// Makes a voter's newly formatted metadata directory a voter in place of its previous one. The
    /// node must be running as a broker. Does nothing if its directory is already a voter.
    ///
    /// @param validateOnly whether to check the change without making it
    ReplaceVoterResponse replaceVoter(int nodeId, boolean validateOnly);

    /// Adds a voter to the metadata quorum. The node must already be running, and catches up before
    /// it votes.
    ///
    /// @param directoryId the id of its metadata directory, as printed by `weir format`
    /// @param host the host at which the other voters reach it
    /// @param port its quorum port
    /// @return the voters after the change
    AddVoterResponse addVoter(int nodeId, String directoryId, String host, int port);

    /// Removes a voter from the metadata quorum, whether or not it is running. Rejected if the
    /// remaining live voters would not form a majority.
    ///
    /// @param directoryId the id of the voter's metadata directory, as shown by [#describeQuorum]
    /// @return the voters after the change
    RemoveVoterResponse removeVoter(int nodeId, String directoryId);

    /// Runs a preferred or an unclean leader election.
    ///
    /// @param topic the topic, or `null` for all topics, which an unclean election does not allow
    /// @param partitions the partition numbers, or empty for all partitions of the topic; ignored
    ///   if `topic` is `null`
    /// @param unclean `false` moves leadership to each preferred replica that is live and in sync.
    ///   `true` elects the live replica with the longest log for partitions without a leader, **and
    ///   confirms that acknowledged records may be lost**; see [#previewUncleanElection].
    /// @return the partitions that the election changed
    ElectLeadersResponse electLeaders(
            @Nullable String topic, List<Integer> partitions, boolean unclean);

    /// Returns what an unclean election would do: the end of each replica's log, the replica that
    /// would lead, and the loss that is known. Changes nothing.
    ///
    /// @param partitions the partition numbers, or empty for all partitions of the topic
    /// @return the `previews`, which omit the partitions that need no election
    ElectLeadersResponse previewUncleanElection(String topic, List<Integer> partitions);

    /// Returns the possible losses of records that no operator has acknowledged.
    ListLossesResponse listLosses(ListLossesRequest request);

    /// Acknowledges losses that [#listLosses] returned, which ends their health findings. A later
    /// loss in the same partition is not acknowledged.
    AcknowledgeLossResponse acknowledgeLoss(AcknowledgeLossRequest request);

    /// Gives an empty partition of a tiered topic the records that the caller has copied into the
    /// cluster's object store. `weir backup restore` uses it.
    AttachRemoteLogResponse attachRemoteLog(AttachRemoteLogRequest request);

    /// Removes the registration of a broker that is permanently down. Rejected if the broker is
    /// live or still has replicas.
    ///
    /// @return the metadata offset of the change
    RemoveBrokerResponse removeBroker(int nodeId);

    /// Returns every registered node with its roles and disk space, and whether it can be stopped
    /// now.
    DescribeNodesResponse describeNodes();

    /// Returns the open client connections of all nodes that match the request, oldest first. The
    /// response names the nodes that did not respond. Requires `DESCRIBE` on the cluster.
    ListConnectionsResponse listConnections(ListConnectionsRequest request);

    /// Raises the cluster's feature level after a rolling upgrade. **This cannot be undone:**
    /// versions that do not support the level no longer start.
    ///
    /// @param featureLevel the new level; the current level is accepted and changes nothing
    /// @param validateOnly whether to validate the change without applying it
    /// @return the metadata offset of the change
    /// @throws ClientException.Rejected with `UPGRADE_INCOMPLETE` if a registered node, running or
    ///   down, does not support the level
    FinalizeUpgradeResponse finalizeUpgrade(int featureLevel, boolean validateOnly);

    /// Returns the complete cluster metadata.
    ///
    /// @param atOffset the metadata offset at which to read past metadata, or empty for the current
    ///   metadata
    GetMetadataResponse metadata(OptionalLong atOffset);

    /// Opens a stream of metadata changes. The caller must close it.
    ///
    /// @param afterOffset the last metadata offset that the caller has seen, if any; the first
    ///   snapshot is at least as recent
    MetadataWatch watchMetadata(OptionalLong afterOffset);

    /// Explains why a partition is unavailable, under-replicated or lagging. Each finding in the
    /// response has a machine-readable code and a human-readable message. Any node can serve the
    /// request.
    ExplainPartitionResponse explainPartition(TopicPartition partition);

    /// Explains whether the record at an offset is visible to consumers, and if not, why. The
    /// response does not contain the record.
    ///
    /// @param offset at least 0; there need not be a record at this offset
    ExplainRecordResponse explainRecord(TopicPartition partition, long offset);

    /// Like [#explainRecord(TopicPartition, long)], but first explains whether a share group has
    /// delivered the record, and what the record is waiting for.
    ///
    /// @param group the id of an existing share group, or empty for none
    ExplainRecordResponse explainRecord(TopicPartition partition, long offset, String group);

    /// Explains why a consumer group is not consuming, is lagging, or does not finish rebalancing.
    ExplainGroupResponse explainGroup(String group);

    /// Reports whether the cluster is healthy, and if not, what is wrong and whether an operator
    /// must act.
    ExplainClusterResponse explainCluster();

    /// Returns recent changes to the cluster metadata and who requested them, newest first.
    ///
    /// @param text a substring that a change's description must contain; empty matches all
    /// @param maxResults the maximum number of changes, from 1 to 1000
    ListChangesResponse listChanges(String text, int maxResults);

    /// Returns one page of the logins and denied requests of all nodes, newest first.
    ///
    /// @throws ClientException.Rejected with `ACL_DENIED` without `READ` on the topic
    ///   `__weir_audit`
    ListAuditEventsResponse listAuditEvents(ListAuditEventsRequest request);

    /// Returns the identity and limits of the node that serves the request.
    GetServerInfoResponse serverInfo();

    /// Returns all consumer groups, sorted by name.
    ListGroupsResponse listGroups();

    /// Returns a consumer group's members, committed offsets and lag.
    ///
    /// @throws ClientException.Rejected with `UNKNOWN_GROUP` if the group has neither members nor
    ///   offsets
    DescribeGroupResponse describeGroup(String group);

    /// Returns a consumer group's committed offsets, including those of confirmed transactions.
    /// Unlike [#describeGroup], it asks only the coordinator, and the group need not exist.
    ///
    /// @param partitions the partitions to look up; empty selects all
    /// @return the offset of the next record to read, for each partition that has one
    /// @throws ClientException.Rejected with `UNSTABLE_OFFSET_COMMIT` if a transaction with an
    ///   offset for one of the partitions stays open
    FetchOffsetsResponse listGroupOffsets(String group, Collection<TopicPartition> partitions);

    /// Deletes a consumer group and its committed offsets.
    ///
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if the group has members
    DeleteGroupResponse deleteGroup(String group);

    /// Atomically sets a consumer group's committed offsets. Creates the group if it does not
    /// exist. The audit log records this as a reset; to store progress, use [#commitGroupOffsets].
    ///
    /// @param offsets the offset of the next record to read in each partition
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    CommitOffsetsResponse alterGroupOffsets(String group, Map<TopicPartition, Long> offsets);

    /// Atomically sets a consumer group's committed offsets, with application-defined metadata.
    /// Creates the group if it does not exist. The audit log records this as a reset.
    ///
    /// @param offsets the offset of the next record to read in each partition
    /// @param metadata at most 4096 characters per partition; partitions without an entry get an
    ///   empty string
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    CommitOffsetsResponse alterGroupOffsets(
            String group, Map<TopicPartition, Long> offsets, Map<TopicPartition, String> metadata);

    /// Atomically stores the progress of an application that assigns its own partitions with a
    /// [Reader]. Creates the group if it does not exist. The audit log records the call only if it
    /// moves an offset backwards.
    ///
    /// @param offsets the offset of the next record to read in each partition
    /// @param metadata at most 4096 characters per partition; partitions without an entry get an
    ///   empty string
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    CommitOffsetsResponse commitGroupOffsets(
            String group, Map<TopicPartition, Long> offsets, Map<TopicPartition, String> metadata);

    /// Deletes a consumer group's committed offsets for these partitions. Its consumers then start
    /// at their [ConsumerConfig#startPosition].
    ///
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    CommitOffsetsResponse deleteGroupOffsets(String group, Collection<TopicPartition> partitions);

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
    List<OffsetReset> resetOffsets(
            String group,
            Collection<TopicPartition> partitions,
            StartPosition position,
            boolean dryRun);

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
    List<OffsetReset> shiftOffsets(
            String group, Collection<TopicPartition> partitions, long records, boolean dryRun);

    /// Returns the transactional ids that the caller may describe, sorted and without their
    /// participants.
    List<TransactionDescription> listTransactions();

    /// Like [#listTransactions()], but returns only the ids whose transaction has been open for at
    /// least `minOpenFor`.
    List<TransactionDescription> listOpenTransactions(Duration minOpenFor);

    /// Returns the state and the participants of a transactional id.
    ///
    /// @throws ClientException.Rejected with `UNKNOWN_TRANSACTIONAL_ID` if the id was never
    ///   initialized or has expired
    DescribeTransactionResponse describeTransaction(String transactionalId);

    /// Aborts the current transaction of a transactional id, as its timeout would. The application
    /// is not fenced: its commit fails, and it can then repeat the transaction.
    ///
    /// @return the identity of the aborted transaction in `producer`, which is absent if there was
    ///   none or it ended first
    /// @throws ClientException.Rejected with `UNKNOWN_TRANSACTIONAL_ID` if the id was never
    ///   initialized or has expired
    AbortTransactionResponse abortTransaction(String transactionalId);

    /// Returns all partitions of a topic, in ascending order.
    List<TopicPartition> partitionsFor(String topic);
}
