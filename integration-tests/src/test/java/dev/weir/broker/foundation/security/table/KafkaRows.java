// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import static dev.weir.broker.foundation.security.table.Row.Trait.DELETES_TOPIC;
import static dev.weir.broker.foundation.security.table.Row.Trait.LISTS_TOPICS;
import static dev.weir.broker.foundation.security.table.Row.Trait.ROUTED;

import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.RecordRequestFactory;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.record.Compression;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/// The requests that [AuthorizationTableTest] sends to the Kafka APIs, one [Row] for each request.
/// A row uses the newest version of its API unless it names another.
record KafkaRows(SecretTopicCluster cluster) {

    private static final byte TOPIC = 2;
    private static final int TIMEOUT_MS = 20_000;

    List<Row> all() {
        return Stream.of(
                        records(),
                        metadata(),
                        admin(),
                        offsets(),
                        groups(),
                        new KafkaShareRows(cluster).all(),
                        transactions(),
                        security())
                .flatMap(List::stream)
                .toList();
    }

    private List<Row> records() {
        return List.of(
                row(
                                KafkaApi.PRODUCE,
                                s ->
                                        RecordRequestFactory.produce(
                                                -1,
                                                s.topic(),
                                                0,
                                                RecordRequestFactory.batch(Compression.NONE, "a")))
                        .with(ROUTED),
                row(KafkaApi.FETCH, s -> RecordRequestFactory.fetch(s.topic(), 0, 1))
                        .with(ROUTED)
                        .version(12),
                row(KafkaApi.FETCH, KafkaRows::fetchById).with(ROUTED),
                row(
                                KafkaApi.LIST_OFFSETS,
                                s ->
                                        new ListOffsetsRequestData()
                                                .setReplicaId(-1)
                                                .setTopics(
                                                        List.of(
                                                                new ListOffsetsTopic()
                                                                        .setName(s.topic())
                                                                        .setPartitions(
                                                                                List.of(
                                                                                        new ListOffsetsPartition()
                                                                                                .setTimestamp(
                                                                                                        -1))))))
                        .with(ROUTED),
                row(
                                KafkaApi.OFFSET_FOR_LEADER_EPOCH,
                                s ->
                                        add(
                                                new OffsetForLeaderEpochRequestData(),
                                                r ->
                                                        r.topics()
                                                                .add(
                                                                        new OffsetForLeaderTopic()
                                                                                .setTopic(s.topic())
                                                                                .setPartitions(
                                                                                        List.of(
                                                                                                new OffsetForLeaderPartition())))))
                        .with(ROUTED),
                row(
                                KafkaApi.DESCRIBE_PRODUCERS,
                                s ->
                                        new DescribeProducersRequestData()
                                                .setTopics(
                                                        new DescribeProducersRequestData
                                                                .TopicRequestCollection(
                                                                List.of(
                                                                                new DescribeProducersRequestData
                                                                                                .TopicRequest()
                                                                                        .setName(
                                                                                                s
                                                                                                        .topic())
                                                                                        .setPartitionIndexes(
                                                                                                List
                                                                                                        .of(
                                                                                                                0)))
                                                                        .iterator())))
                        .with(ROUTED),
                row(
                        KafkaApi.INIT_PRODUCER_ID,
                        _ -> new InitProducerIdRequestData().setTransactionalId(null)));
    }

    private List<Row> metadata() {
        return List.of(
                row(
                        KafkaApi.API_VERSIONS,
                        _ ->
                                new ApiVersionsRequestData()
                                        .setClientSoftwareName("test")
                                        .setClientSoftwareVersion("1")),
                row(
                        KafkaApi.SASL_HANDSHAKE,
                        _ -> new SaslHandshakeRequestData().setMechanism("PLAIN")),
                row(KafkaApi.SASL_AUTHENTICATE, _ -> new SaslAuthenticateRequestData()),
                row(KafkaApi.METADATA, _ -> new MetadataRequestData().setTopics(null))
                        .with(LISTS_TOPICS),
                row(KafkaApi.METADATA, _ -> new MetadataRequestData())
                        .with(LISTS_TOPICS)
                        .version(0),
                row(
                        KafkaApi.METADATA,
                        s ->
                                new MetadataRequestData()
                                        .setIncludeTopicAuthorizedOperations(true)
                                        .setTopics(
                                                List.of(
                                                        new MetadataRequestTopic()
                                                                .setName(s.topic())))),
                row(
                        KafkaApi.METADATA,
                        s ->
                                new MetadataRequestData()
                                        .setTopics(
                                                List.of(
                                                        new MetadataRequestTopic()
                                                                .setName(null)
                                                                .setTopicId(id(s))))),
                row(
                                KafkaApi.DESCRIBE_TOPIC_PARTITIONS,
                                _ -> new DescribeTopicPartitionsRequestData())
                        .with(LISTS_TOPICS),
                row(
                        KafkaApi.DESCRIBE_TOPIC_PARTITIONS,
                        _ ->
                                new DescribeTopicPartitionsRequestData()
                                        .setResponsePartitionLimit(1)
                                        .setCursor(
                                                new DescribeTopicPartitionsRequestData.Cursor()
                                                        .setTopicName(SecretTopicCluster.OPEN))),
                row(
                        KafkaApi.DESCRIBE_TOPIC_PARTITIONS,
                        s ->
                                new DescribeTopicPartitionsRequestData()
                                        .setTopics(
                                                List.of(
                                                        new DescribeTopicPartitionsRequestData
                                                                        .TopicRequest()
                                                                .setName(s.topic())))),
                row(KafkaApi.DESCRIBE_CLUSTER, _ -> new DescribeClusterRequestData()),
                row(
                        KafkaApi.DESCRIBE_QUORUM,
                        _ ->
                                new DescribeQuorumRequestData()
                                        .setTopics(
                                                List.of(
                                                        new DescribeQuorumRequestData.TopicData()
                                                                .setTopicName("__cluster_metadata")
                                                                .setPartitions(
                                                                        List.of(
                                                                                new DescribeQuorumRequestData
                                                                                        .PartitionData()))))),
                row(
                                KafkaApi.DESCRIBE_LOG_DIRS,
                                _ -> new DescribeLogDirsRequestData().setTopics(null))
                        .with(LISTS_TOPICS),
                row(
                        KafkaApi.DESCRIBE_LOG_DIRS,
                        s ->
                                add(
                                        new DescribeLogDirsRequestData(),
                                        r ->
                                                r.topics()
                                                        .add(
                                                                new DescribableLogDirTopic()
                                                                        .setTopic(s.topic())
                                                                        .setPartitions(
                                                                                List.of(0))))),
                row(KafkaApi.LIST_CONFIG_RESOURCES, _ -> new ListConfigResourcesRequestData())
                        .with(LISTS_TOPICS),
                row(
                        KafkaApi.DESCRIBE_CONFIGS,
                        s ->
                                new DescribeConfigsRequestData()
                                        .setResources(
                                                List.of(
                                                        new DescribeConfigsResource()
                                                                .setResourceType(TOPIC)
                                                                .setResourceName(s.topic())
                                                                .setConfigurationKeys(null)))),
                row(
                                KafkaApi.LIST_PARTITION_REASSIGNMENTS,
                                _ -> new ListPartitionReassignmentsRequestData().setTopics(null))
                        .with(LISTS_TOPICS),
                row(
                                KafkaApi.LIST_PARTITION_REASSIGNMENTS,
                                s ->
                                        new ListPartitionReassignmentsRequestData()
                                                .setTopics(
                                                        List.of(
                                                                new ListPartitionReassignmentsTopics()
                                                                        .setName(s.topic())
                                                                        .setPartitionIndexes(
                                                                                List.of(0)))))
                        .with(Row.Trait.EMPTY_FOR_PERMITTED_TOPIC));
    }

    private List<Row> admin() {
        return List.of(
                row(
                        KafkaApi.CREATE_TOPICS,
                        s ->
                                add(
                                        new CreateTopicsRequestData().setValidateOnly(true),
                                        r ->
                                                r.topics()
                                                        .add(
                                                                new CreatableTopic()
                                                                        .setName(s.topic())
                                                                        .setNumPartitions(1)
                                                                        .setReplicationFactor(
                                                                                (short) 1)))),
                row(
                                KafkaApi.DELETE_TOPICS,
                                s ->
                                        new DeleteTopicsRequestData()
                                                .setTimeoutMs(TIMEOUT_MS)
                                                .setTopics(
                                                        List.of(
                                                                new DeleteTopicState()
                                                                        .setName(s.topic()))))
                        .with(DELETES_TOPIC),
                row(
                                KafkaApi.DELETE_TOPICS,
                                s ->
                                        new DeleteTopicsRequestData()
                                                .setTimeoutMs(TIMEOUT_MS)
                                                .setTopics(
                                                        List.of(
                                                                new DeleteTopicState()
                                                                        .setName(null)
                                                                        .setTopicId(id(s)))))
                        .with(DELETES_TOPIC),
                row(
                                KafkaApi.DELETE_RECORDS,
                                s ->
                                        new DeleteRecordsRequestData()
                                                .setTimeoutMs(TIMEOUT_MS)
                                                .setTopics(
                                                        List.of(
                                                                new DeleteRecordsTopic()
                                                                        .setName(s.topic())
                                                                        .setPartitions(
                                                                                List.of(
                                                                                        new DeleteRecordsPartition()
                                                                                                .setOffset(
                                                                                                        1))))))
                        .with(ROUTED),
                row(
                        KafkaApi.CREATE_PARTITIONS,
                        s ->
                                add(
                                        new CreatePartitionsRequestData()
                                                .setValidateOnly(true)
                                                .setTimeoutMs(TIMEOUT_MS),
                                        r ->
                                                r.topics()
                                                        .add(
                                                                new CreatePartitionsTopic()
                                                                        .setName(s.topic())
                                                                        .setCount(2)
                                                                        .setAssignments(null)))),
                row(
                        KafkaApi.ALTER_CONFIGS,
                        s ->
                                add(
                                        new AlterConfigsRequestData(),
                                        r ->
                                                r.resources()
                                                        .add(
                                                                new AlterConfigsRequestData
                                                                                .AlterConfigsResource()
                                                                        .setResourceType(TOPIC)
                                                                        .setResourceName(
                                                                                s.topic())))),
                row(
                        KafkaApi.INCREMENTAL_ALTER_CONFIGS,
                        s ->
                                add(
                                        new IncrementalAlterConfigsRequestData(),
                                        r ->
                                                r.resources()
                                                        .add(
                                                                add(
                                                                        new IncrementalAlterConfigsRequestData
                                                                                        .AlterConfigsResource()
                                                                                .setResourceType(
                                                                                        TOPIC)
                                                                                .setResourceName(
                                                                                        s.topic()),
                                                                        resource ->
                                                                                resource.configs()
                                                                                        .add(
                                                                                                new IncrementalAlterConfigsRequestData
                                                                                                                .AlterableConfig()
                                                                                                        .setName(
                                                                                                                "segment.ms")
                                                                                                        .setValue(
                                                                                                                "7000000")))))),
                row(
                        KafkaApi.ELECT_LEADERS,
                        _ -> new ElectLeadersRequestData().setTopicPartitions(null)),
                row(
                        KafkaApi.ELECT_LEADERS,
                        s ->
                                add(
                                        new ElectLeadersRequestData(),
                                        r ->
                                                r.topicPartitions()
                                                        .add(
                                                                new ElectLeadersRequestData
                                                                                .TopicPartitions()
                                                                        .setTopic(s.topic())
                                                                        .setPartitions(
                                                                                List.of(0))))),
                row(
                        KafkaApi.ALTER_PARTITION_REASSIGNMENTS,
                        s ->
                                new AlterPartitionReassignmentsRequestData()
                                        .setTopics(
                                                List.of(
                                                        new ReassignableTopic()
                                                                .setName(s.topic())
                                                                .setPartitions(
                                                                        List.of(
                                                                                new ReassignablePartition()
                                                                                        .setReplicas(
                                                                                                null)))))),
                row(
                        KafkaApi.UNREGISTER_BROKER,
                        _ -> new UnregisterBrokerRequestData().setBrokerId(2)),
                row(
                        KafkaApi.DESCRIBE_ACLS,
                        _ ->
                                new DescribeAclsRequestData()
                                        .setResourceTypeFilter((byte) 1)
                                        .setPatternTypeFilter((byte) 1)
                                        .setOperation((byte) 1)
                                        .setPermissionType((byte) 1)),
                row(KafkaApi.DESCRIBE_CLIENT_QUOTAS, _ -> new DescribeClientQuotasRequestData()),
                row(
                        KafkaApi.ALTER_CLIENT_QUOTAS,
                        _ ->
                                new AlterClientQuotasRequestData()
                                        .setEntries(List.of(quotaRemoval()))));
    }

    private static List<Row> transactions() {
        var marker =
                new WritableTxnMarker()
                        .setTopics(
                                List.of(
                                        new WritableTxnMarkerTopic()
                                                .setName("t")
                                                .setPartitionIndexes(List.of(0))));
        return List.of(
                row(
                        KafkaApi.FIND_COORDINATOR,
                        _ ->
                                new FindCoordinatorRequestData()
                                        .setKeyType((byte) 1)
                                        .setCoordinatorKeys(List.of("t"))),
                row(
                        KafkaApi.INIT_PRODUCER_ID,
                        _ ->
                                new InitProducerIdRequestData()
                                        .setTransactionalId("t")
                                        .setTransactionTimeoutMs(TIMEOUT_MS)),
                row(
                        KafkaApi.PRODUCE,
                        s ->
                                RecordRequestFactory.produce(
                                                -1,
                                                s.topic(),
                                                0,
                                                MemoryRecords.withTransactionalRecords(
                                                                org.apache.kafka.common.compress
                                                                        .Compression.NONE,
                                                                1L << 52,
                                                                (short) 0,
                                                                0,
                                                                new SimpleRecord(new byte[1]))
                                                        .buffer())
                                        .setTransactionalId("t")),
                row(
                        KafkaApi.ADD_PARTITIONS_TO_TXN,
                        s ->
                                add(
                                        new AddPartitionsToTxnRequestData()
                                                .setV3AndBelowTransactionalId("t"),
                                        r ->
                                                r.v3AndBelowTopics()
                                                        .add(
                                                                new AddPartitionsToTxnTopic()
                                                                        .setName(s.topic())
                                                                        .setPartitions(
                                                                                List.of(0))))),
                row(
                        KafkaApi.ADD_OFFSETS_TO_TXN,
                        s ->
                                new AddOffsetsToTxnRequestData()
                                        .setTransactionalId("t")
                                        .setGroupId(s.group())),
                row(
                                KafkaApi.TXN_OFFSET_COMMIT,
                                s ->
                                        new TxnOffsetCommitRequestData()
                                                .setTransactionalId("t")
                                                .setGroupId(s.group())
                                                .setTopics(
                                                        List.of(
                                                                new TxnOffsetCommitRequestTopic()
                                                                        .setName(s.topic())
                                                                        .setPartitions(
                                                                                List.of(
                                                                                        new TxnOffsetCommitRequestPartition())))))
                        .with(ROUTED),
                row(
                        KafkaApi.END_TXN,
                        _ -> new EndTxnRequestData().setTransactionalId("t").setCommitted(true)),
                row(
                        KafkaApi.WRITE_TXN_MARKERS,
                        _ -> new WriteTxnMarkersRequestData().setMarkers(List.of(marker))),
                row(
                        KafkaApi.DESCRIBE_TRANSACTIONS,
                        _ ->
                                new DescribeTransactionsRequestData()
                                        .setTransactionalIds(List.of("t"))),
                row(KafkaApi.LIST_TRANSACTIONS, _ -> new ListTransactionsRequestData()));
    }

    private static List<Row> security() {
        var creation =
                new CreateAclsRequestData.AclCreation()
                        .setResourceType(TOPIC)
                        .setResourceName("t")
                        .setResourcePatternType((byte) 3)
                        .setPrincipal("User:dave")
                        .setHost("*")
                        .setOperation((byte) 3)
                        .setPermissionType((byte) 3);
        var filter =
                new DeleteAclsRequestData.DeleteAclsFilter()
                        .setResourceTypeFilter(TOPIC)
                        .setResourceNameFilter(null)
                        .setPrincipalFilter("User:dave")
                        .setHostFilter(null)
                        .setOperation((byte) 1)
                        .setPermissionType((byte) 1);
        var deletion =
                new AlterUserScramCredentialsRequestData.ScramCredentialDeletion()
                        .setName("dave")
                        .setMechanism((byte) 1);
        return List.of(
                row(
                        KafkaApi.CREATE_ACLS,
                        _ -> new CreateAclsRequestData().setCreations(List.of(creation))),
                row(
                        KafkaApi.DELETE_ACLS,
                        _ -> new DeleteAclsRequestData().setFilters(List.of(filter))),
                row(
                        KafkaApi.DESCRIBE_USER_SCRAM_CREDENTIALS,
                        _ -> new DescribeUserScramCredentialsRequestData()),
                row(
                        KafkaApi.ALTER_USER_SCRAM_CREDENTIALS,
                        _ ->
                                new AlterUserScramCredentialsRequestData()
                                        .setDeletions(List.of(deletion))));
    }

    private static AlterClientQuotasRequestData.EntryData quotaRemoval() {
        var user =
                new AlterClientQuotasRequestData.EntityData()
                        .setEntityType("user")
                        .setEntityName("carol");
        var removal =
                new AlterClientQuotasRequestData.OpData()
                        .setKey("producer_byte_rate")
                        .setRemove(true);
        return new AlterClientQuotasRequestData.EntryData()
                .setEntity(List.of(user))
                .setOps(List.of(removal));
    }

    private List<Row> offsets() {
        return List.of(
                row(
                                KafkaApi.OFFSET_COMMIT,
                                s -> commit(new OffsetCommitRequestTopic().setName(s.topic())))
                        .with(ROUTED)
                        .version(9),
                row(
                                KafkaApi.OFFSET_COMMIT,
                                s -> commit(new OffsetCommitRequestTopic().setTopicId(id(s))))
                        .with(ROUTED),
                row(KafkaApi.OFFSET_FETCH, _ -> fetchOffsets(null)).with(LISTS_TOPICS, ROUTED),
                row(
                                KafkaApi.OFFSET_FETCH,
                                _ ->
                                        new OffsetFetchRequestData()
                                                .setGroupId(cluster.idleGroup)
                                                .setTopics(null))
                        .with(LISTS_TOPICS, ROUTED)
                        .version(7),
                row(
                                KafkaApi.OFFSET_FETCH,
                                s ->
                                        fetchOffsets(
                                                new OffsetFetchRequestTopics().setName(s.topic())))
                        .with(ROUTED)
                        .version(9),
                row(
                                KafkaApi.OFFSET_FETCH,
                                s -> fetchOffsets(new OffsetFetchRequestTopics().setTopicId(id(s))))
                        .with(ROUTED),
                row(
                                KafkaApi.OFFSET_DELETE,
                                s ->
                                        add(
                                                new OffsetDeleteRequestData()
                                                        .setGroupId(cluster.idleGroup),
                                                r ->
                                                        r.topics()
                                                                .add(
                                                                        new OffsetDeleteRequestTopic()
                                                                                .setName(s.topic())
                                                                                .setPartitions(
                                                                                        List.of(
                                                                                                new OffsetDeleteRequestPartition())))))
                        .with(ROUTED));
    }

    private List<Row> groups() {
        return List.of(
                row(
                        KafkaApi.FIND_COORDINATOR,
                        s ->
                                new FindCoordinatorRequestData()
                                        .setCoordinatorKeys(List.of(s.group()))),
                row(
                                KafkaApi.JOIN_GROUP,
                                s ->
                                        SecretTopicCluster.classicJoin(
                                                s.group(), SecretTopicCluster.OPEN))
                        .with(ROUTED),
                row(
                                KafkaApi.SYNC_GROUP,
                                _ ->
                                        new SyncGroupRequestData()
                                                .setGroupId(cluster.classicGroup)
                                                .setMemberId("stranger")
                                                .setGenerationId(1))
                        .with(ROUTED),
                row(
                                KafkaApi.HEARTBEAT,
                                _ ->
                                        new HeartbeatRequestData()
                                                .setGroupId(cluster.classicGroup)
                                                .setMemberId("stranger"))
                        .with(ROUTED),
                row(
                                KafkaApi.LEAVE_GROUP,
                                _ ->
                                        new LeaveGroupRequestData()
                                                .setGroupId(cluster.classicGroup)
                                                .setMembers(
                                                        List.of(
                                                                new MemberIdentity()
                                                                        .setMemberId("stranger"))))
                        .with(ROUTED),
                row(
                                KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                                s -> heartbeat(s).setSubscribedTopicNames(List.of(s.topic())))
                        .with(ROUTED),
                row(
                                KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                                s -> heartbeat(s).setSubscribedTopicRegex("open|s.*"))
                        .with(LISTS_TOPICS, ROUTED),
                row(
                                KafkaApi.CONSUMER_GROUP_DESCRIBE,
                                _ ->
                                        new ConsumerGroupDescribeRequestData()
                                                .setGroupIds(List.of(cluster.activeGroup)))
                        .with(LISTS_TOPICS, ROUTED),
                row(
                                KafkaApi.DESCRIBE_GROUPS,
                                _ ->
                                        new DescribeGroupsRequestData()
                                                .setGroups(
                                                        List.of(
                                                                cluster.classicGroup,
                                                                cluster.activeGroup,
                                                                cluster.idleGroup)))
                        .with(LISTS_TOPICS, ROUTED),
                row(KafkaApi.LIST_GROUPS, _ -> new ListGroupsRequestData()).with(ROUTED),
                row(
                                KafkaApi.DELETE_GROUPS,
                                _ ->
                                        new DeleteGroupsRequestData()
                                                .setGroupsNames(List.of(cluster.activeGroup)))
                        .with(ROUTED));
    }

    private static Row row(KafkaApi api, Function<Row.Subject, ApiMessage> request) {
        return new Row(api.name(), request.andThen(List::of), api.maxVersion(), "", Set.of());
    }

    private static <T> T add(T message, Consumer<T> elements) {
        elements.accept(message);
        return message;
    }

    private static Uuid id(Row.Subject subject) {
        return KafkaUuids.toKafka(subject.topicId());
    }

    private static FetchRequestData fetchById(Row.Subject subject) {
        var request = RecordRequestFactory.fetch("", 0, 1);
        request.topics().getFirst().setTopicId(id(subject));
        return request;
    }

    private OffsetCommitRequestData commit(OffsetCommitRequestTopic topic) {
        topic.setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(2)));
        return new OffsetCommitRequestData()
                .setGroupId(cluster.idleGroup)
                .setTopics(List.of(topic));
    }

    /// @param topic null for all topics
    private OffsetFetchRequestData fetchOffsets(OffsetFetchRequestTopics topic) {
        var group =
                new OffsetFetchRequestGroup()
                        .setGroupId(cluster.idleGroup)
                        .setTopics(
                                topic == null
                                        ? null
                                        : List.of(topic.setPartitionIndexes(List.of(0))));
        return new OffsetFetchRequestData().setGroups(List.of(group));
    }

    private static ConsumerGroupHeartbeatRequestData heartbeat(Row.Subject subject) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(subject.group())
                .setMemberId("member")
                .setRebalanceTimeoutMs(TIMEOUT_MS)
                .setTopicPartitions(List.of());
    }
}
