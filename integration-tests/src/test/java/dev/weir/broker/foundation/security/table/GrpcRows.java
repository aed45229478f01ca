// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import static dev.weir.broker.foundation.security.table.Row.Trait.DELETES_TOPIC;
import static dev.weir.broker.foundation.security.table.Row.Trait.INTERNAL;
import static dev.weir.broker.foundation.security.table.Row.Trait.LISTS_TOPICS;
import static dev.weir.broker.foundation.security.table.Row.Trait.ROUTED;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AuditServiceGrpc;
import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReassignmentServiceGrpc;
import dev.weir.api.v1.SchemaServiceGrpc;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.broker.foundation.net.TopicRefs;

import io.grpc.MethodDescriptor;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// The requests that [AuthorizationTableTest] sends to the gRPC methods, one [Row] for each
/// request.
///
/// Requests are written in protobuf's text format. For a streaming call, the messages are separated
/// by `|` with a space on each side. The placeholder `{ref}` stands for a topic. A request that
/// contains it yields two rows: one gives the topic's name, and the other its id.
record GrpcRows(SecretTopicCluster cluster) {

    private static final String UNKNOWN_VOTER =
            "node_id: 99 directory_id: '00000000-0000-0000-0000-000000000001'";

    List<Row> all() {
        return Stream.of(
                        admin(),
                        clusterStatus(),
                        explain(),
                        fetch(),
                        group(),
                        share(),
                        transact(),
                        metadata(),
                        produce(),
                        reassignment(),
                        schema(),
                        security(),
                        transactionAdmin(),
                        internal())
                .flatMap(List::stream)
                .toList();
    }

    private List<Row> admin() {
        return rows(
                request(
                        AdminServiceGrpc.getCreateTopicMethod(),
                        "name: '{topic}' partitions: 1 validate_only: true"),
                request(
                        AdminServiceGrpc.getCreateTopicsMethod(),
                        "topics { name: '{topic}' partitions: 1 validate_only: true }"),
                request(AdminServiceGrpc.getDeleteTopicMethod(), "topic {ref}").with(DELETES_TOPIC),
                request(
                        AdminServiceGrpc.getAlterTopicMethod(),
                        "topic {ref} partitions: 2 validate_only: true"),
                request(
                        AdminServiceGrpc.getAlterTopicMethod(),
                        "topic {ref} set_configs { key: 'retention.ms' value: '1' } validate_only:"
                                + " true"),
                request(
                                AdminServiceGrpc.getDeleteRecordsMethod(),
                                "partitions { topic {ref} before { offset: 1 } }")
                        .with(ROUTED),
                request(
                        AdminServiceGrpc.getAttachRemoteLogMethod(),
                        "partition { topic {ref} } manifest:"
                                + " '0000000004294967296-0000000000-0000000000000000'"),
                request(AdminServiceGrpc.getSalvagePartitionMethod(), "partition { topic {ref} }"),
                request(AdminServiceGrpc.getDescribeConfigsMethod(), "scope { topic: '{topic}' }"),
                request(
                        AdminServiceGrpc.getAlterConfigsMethod(),
                        "scope { topic: '{topic}' } set { key: 'segment.ms' value: '7000000' }"),
                request(
                        AdminServiceGrpc.getAlterConfigsMethod(),
                        "scope { cluster: true } set { key: 'retention.ms' value: '1' }"
                                + " validate_only: true"),
                request(AdminServiceGrpc.getDescribeConfigsMethod(), "scope { group: '{idle}' }"),
                request(AdminServiceGrpc.getDescribeConfigsMethod(), "scope { cluster: true }"),
                request(
                        AdminServiceGrpc.getAlterConfigsMethod(),
                        "scope { group: '{idle}' } remove: 'consumer.session.timeout.ms'"
                                + " validate_only: true"),
                request(AdminServiceGrpc.getListQuarantineMethod(), ""),
                request(AdminServiceGrpc.getReadQuarantineMethod(), "id: '1-000000000000'"),
                request(AdminServiceGrpc.getDiscardQuarantineMethod(), "id: '1-000000000000'"),
                request(
                        AdminServiceGrpc.getAlterVotersMethod(),
                        "node_ids: [1, 2, 3] validate_only: true"),
                request(AdminServiceGrpc.getReplaceVoterMethod(), "node_id: 3 validate_only: true"),
                request(AdminServiceGrpc.getAddVoterMethod(), UNKNOWN_VOTER),
                request(AdminServiceGrpc.getRemoveVoterMethod(), UNKNOWN_VOTER),
                request(
                        AdminServiceGrpc.getElectLeadersMethod(),
                        "partitions { topic {ref} } type: ELECTION_TYPE_PREFERRED"),
                request(AdminServiceGrpc.getElectLeadersMethod(), "type: ELECTION_TYPE_PREFERRED"),
                request(
                        AdminServiceGrpc.getElectLeadersMethod(),
                        "partitions { topic {ref} } type: ELECTION_TYPE_UNCLEAN_PREVIEW"),
                request(AdminServiceGrpc.getListLossesMethod(), "topic {ref}"),
                request(AdminServiceGrpc.getListLossesMethod(), ""),
                request(
                        AdminServiceGrpc.getAcknowledgeLossMethod(),
                        "partitions { topic {ref} unclean_epoch: 1 }"),
                request(
                        AdminServiceGrpc.getAcknowledgeLossMethod(),
                        "skipped { group: '{active}' topic {ref} end_offset: 1000000 }"),
                request(AdminServiceGrpc.getRemoveBrokerMethod(), "node_id: 2"),
                request(AdminServiceGrpc.getFinalizeUpgradeMethod(), "validate_only: true"));
    }

    private List<Row> schema() {
        return rows(
                request(
                        SchemaServiceGrpc.getRegisterSchemaMethod(),
                        "subject: '{topic}-value' definition { text: '[\"int\"]' }"),
                request(
                        SchemaServiceGrpc.getRegisterSchemaMethod(),
                        "subject: 'imported' origin { id: 5000 } definition { text: '[\"int\"]' }"),
                request(
                        SchemaServiceGrpc.getLookupSchemaMethod(),
                        "subject: '{topic}-value' definition { text: '[\"int\"]' }"),
                request(
                        SchemaServiceGrpc.getCheckSchemaCompatibilityMethod(),
                        "subject: '{topic}-value' definition { text: '[\"int\"]' }"),
                request(SchemaServiceGrpc.getGetSchemaMethod(), "id: 1 include_details: true")
                        .with(LISTS_TOPICS),
                request(SchemaServiceGrpc.getGetSchemaMethod(), "id: 1").with(LISTS_TOPICS),
                request(SchemaServiceGrpc.getGetSchemaVersionMethod(), "subject: '{topic}-value'"),
                request(SchemaServiceGrpc.getListSubjectsMethod(), "include_inactive: true")
                        .with(LISTS_TOPICS),
                request(SchemaServiceGrpc.getListSchemaVersionsMethod(), "").with(LISTS_TOPICS),
                request(
                        SchemaServiceGrpc.getListSchemaVersionsMethod(),
                        "subject: '{topic}-value' exact: true"),
                request(
                        SchemaServiceGrpc.getListSchemaReferrersMethod(),
                        "subject: '{topic}-value'"),
                request(
                        SchemaServiceGrpc.getDeleteSchemaVersionsMethod(),
                        "subject: '{topic}-value' version: 99"),
                request(SchemaServiceGrpc.getGetSchemaSettingsMethod(), "subject: '{topic}-value'"),
                request(
                        SchemaServiceGrpc.getAlterSchemaSettingsMethod(),
                        "subject: '{topic}-value' clear_config: true"),
                request(SchemaServiceGrpc.getAlterSchemaSettingsMethod(), "clear_mode: true"),
                request(SchemaServiceGrpc.getDescribeSchemaRegistryMethod(), ""),
                request(SchemaServiceGrpc.getRaiseNextSchemaIdMethod(), "next_id: 1"));
    }

    private List<Row> clusterStatus() {
        return rows(
                request(AuditServiceGrpc.getListAuditEventsMethod(), ""),
                request(ClusterStatusServiceGrpc.getDescribeNodesMethod(), ""),
                request(ClusterStatusServiceGrpc.getListConnectionsMethod(), ""),
                request(ClusterStatusServiceGrpc.getSearchTopicsMethod(), "").with(LISTS_TOPICS),
                request(ClusterStatusServiceGrpc.getSearchTopicsMethod(), "name_contains: 'secr'")
                        .with(LISTS_TOPICS),
                request(ClusterStatusServiceGrpc.getSearchGroupsMethod(), "").with(LISTS_TOPICS),
                request(
                                ClusterStatusServiceGrpc.getDescribeGroupProgressMethod(),
                                "group: '{idle}'")
                        .with(LISTS_TOPICS),
                request(
                                ClusterStatusServiceGrpc.getDescribeGroupProgressMethod(),
                                "group: '{active}'")
                        .with(LISTS_TOPICS),
                request(ClusterStatusServiceGrpc.getListChangesMethod(), "max: 200")
                        .with(LISTS_TOPICS),
                request(ClusterStatusServiceGrpc.getListChangesMethod(), "text: 'secr'")
                        .with(LISTS_TOPICS));
    }

    private List<Row> explain() {
        return rows(
                request(ExplainServiceGrpc.getExplainPartitionMethod(), "topic {ref}").with(ROUTED),
                request(ExplainServiceGrpc.getExplainRecordMethod(), "topic {ref} offset: 2")
                        .with(ROUTED),
                request(ExplainServiceGrpc.getExplainGroupMethod(), "group: '{idle}'")
                        .with(LISTS_TOPICS, ROUTED),
                request(ExplainServiceGrpc.getExplainGroupMethod(), "group: '{active}'")
                        .with(LISTS_TOPICS, ROUTED),
                request(ExplainServiceGrpc.getExplainGroupMethod(), "group: '{classic}'")
                        .with(ROUTED),
                request(ExplainServiceGrpc.getExplainClusterMethod(), "").with(LISTS_TOPICS));
    }

    private List<Row> fetch() {
        return rows(
                request(
                                FetchServiceGrpc.getFetchMethod(),
                                "subscribe { topic {ref} start { earliest: true } } | grant_bytes:"
                                        + " 9999")
                        .with(ROUTED),
                request(FetchServiceGrpc.getReadMethod(), "topic {ref} start { earliest: true }")
                        .with(ROUTED),
                request(
                                FetchServiceGrpc.getListOffsetsMethod(),
                                "topic {ref} position { latest: true }")
                        .with(ROUTED),
                request(FetchServiceGrpc.getDecodeMethod(), "group_filter_topic {ref}"),
                request(FetchServiceGrpc.getSearchMethod(), "topic {ref}").with(ROUTED));
    }

    private List<Row> transact() {
        var start = "start { transactional_id: 'transact' } | ";
        return rows(
                request(
                                TransactionServiceGrpc.getTransactMethod(),
                                start
                                        + "write { topic {ref} records { records { value: 'x' } } }"
                                        + " | commit {}")
                        .with(ROUTED)
                        .until("ended"),
                request(
                                TransactionServiceGrpc.getTransactMethod(),
                                start
                                        + "offsets { group: '{group}' offsets { topic {ref} offset:"
                                        + " 2 } } | commit {}")
                        .with(ROUTED)
                        .until("ended"));
    }

    private List<Row> group() {
        return rows(
                request(
                                GroupServiceGrpc.getConsumeMethod(),
                                "start { group: '{group}' subscription { topics: '{topic}' } start"
                                        + " { earliest: true } }")
                        .with(ROUTED),
                request(
                                GroupServiceGrpc.getConsumeMethod(),
                                "start { group: '{group}' subscription { topic_pattern: 'open|s.*'"
                                        + " } start { earliest: true } }")
                        .with(ROUTED),
                request(
                                GroupServiceGrpc.getJoinMethod(),
                                "join { group: '{group}' subscription { topics: '{topic}' } }")
                        .with(ROUTED),
                request(
                                GroupServiceGrpc.getJoinMethod(),
                                "join { group: '{group}' subscription { topic_pattern: 'open|s.*' }"
                                        + " }")
                        .with(LISTS_TOPICS, ROUTED)
                        .until("partitions"),
                request(
                                GroupServiceGrpc.getCommitOffsetsMethod(),
                                "group: '{idle}' offsets { topic {ref} offset: 2 }")
                        .with(ROUTED),
                request(
                                GroupServiceGrpc.getCommitOffsetsMethod(),
                                "group: '{idle}' removed { topic {ref} }")
                        .with(ROUTED),
                request(
                                GroupServiceGrpc.getFetchOffsetsMethod(),
                                "group: '{idle}' partitions { topic {ref} }")
                        .with(ROUTED),
                request(GroupServiceGrpc.getFetchOffsetsMethod(), "group: '{idle}'")
                        .with(LISTS_TOPICS, ROUTED),
                request(GroupServiceGrpc.getListGroupsMethod(), "").with(ROUTED),
                request(GroupServiceGrpc.getDescribeGroupMethod(), "group: '{idle}'")
                        .with(LISTS_TOPICS, ROUTED),
                request(GroupServiceGrpc.getDescribeGroupMethod(), "group: '{active}'")
                        .with(LISTS_TOPICS, ROUTED),
                request(GroupServiceGrpc.getDescribeGroupMethod(), "group: '{classic}'")
                        .with(LISTS_TOPICS, ROUTED),
                request(GroupServiceGrpc.getDeleteGroupMethod(), "group: '{active}'").with(ROUTED));
    }

    private List<Row> share() {
        var active = "group: '" + cluster.activeShareGroup + "'";
        return rows(
                request(
                                ShareGroupServiceGrpc.getReceiveMethod(),
                                "start { group: '{group}' topics: '{topic}' }")
                        .with(ROUTED)
                        .until("deliveries"),
                request(ShareGroupServiceGrpc.getFindShareCoordinatorMethod(), active),
                request(ShareGroupServiceGrpc.getListShareGroupsMethod(), "").with(ROUTED),
                request(ShareGroupServiceGrpc.getDescribeShareGroupMethod(), active)
                        .with(LISTS_TOPICS, ROUTED),
                request(
                                ShareGroupServiceGrpc.getResetShareOffsetsMethod(),
                                "group: '{group}' offsets { topic: '{topic}' offset: 2 }")
                        .with(ROUTED),
                request(
                                ShareGroupServiceGrpc.getDeleteShareOffsetsMethod(),
                                "group: '" + cluster.emptyShareGroup + "' topics: '{topic}'")
                        .with(ROUTED),
                request(
                                ShareGroupServiceGrpc.getGiveUpRecordMethod(),
                                active + " topic: '{topic}' offset: 1000000")
                        .with(ROUTED),
                request(ShareGroupServiceGrpc.getCountDeadLettersMethod(), active).with(ROUTED),
                request(ShareGroupServiceGrpc.getResendDeadLettersMethod(), active).with(ROUTED));
    }

    private List<Row> metadata() {
        return rows(
                request(MetadataServiceGrpc.getGetServerInfoMethod(), ""),
                request(MetadataServiceGrpc.getListTopicsMethod(), "include_internal: true")
                        .with(LISTS_TOPICS),
                request(MetadataServiceGrpc.getDescribeTopicMethod(), "topic {ref}"),
                request(MetadataServiceGrpc.getDescribeReplicasMethod(), "topic {ref}")
                        .with(ROUTED),
                request(MetadataServiceGrpc.getDescribeClusterMethod(), "include_node_info: true"),
                request(MetadataServiceGrpc.getDescribeQuorumMethod(), ""),
                request(MetadataServiceGrpc.getDescribeNodeConfigsMethod(), "node_id: 1")
                        .with(ROUTED),
                request(MetadataServiceGrpc.getGetMetadataMethod(), "").with(LISTS_TOPICS),
                request(MetadataServiceGrpc.getGetMetadataMethod(), "at_offset: {offset}")
                        .with(LISTS_TOPICS),
                request(MetadataServiceGrpc.getWatchMetadataMethod(), "").with(LISTS_TOPICS),
                request(MetadataServiceGrpc.getWatchMetadataMethod(), "after_offset: 0")
                        .with(LISTS_TOPICS)
                        .until("last-topic"));
    }

    private List<Row> produce() {
        return rows(
                request(
                                ProduceServiceGrpc.getProduceMethod(),
                                "request_id: 7 topic {ref} partition: 0 records { records { value:"
                                        + " 'a' } }")
                        .with(ROUTED)
                        .until("request_id: 7"),
                request(
                                ProduceServiceGrpc.getAppendMethod(),
                                "topic {ref} records { records { value: 'a' } }")
                        .with(ROUTED),
                request(
                        ProduceServiceGrpc.getEncodeMethod(),
                        "value_schema { subject: '{topic}-value' }"),
                request(ProduceServiceGrpc.getInitProducerMethod(), ""));
    }

    private List<Row> reassignment() {
        return rows(
                request(
                        ReassignmentServiceGrpc.getReassignPartitionsMethod(),
                        "partitions { topic {ref} target_replicas: [1, 3] } validate_only: true"),
                request(ReassignmentServiceGrpc.getListReassignmentsMethod(), "")
                        .with(LISTS_TOPICS),
                request(ReassignmentServiceGrpc.getListReassignmentsMethod(), "topic: '{topic}'"),
                request(
                        ReassignmentServiceGrpc.getChangeReplicationFactorMethod(),
                        "topic {ref} replication_factor: 3 validate_only: true"),
                request(ReassignmentServiceGrpc.getBalanceClusterMethod(), "validate_only: true"),
                request(
                        ReassignmentServiceGrpc.getDecommissionNodeMethod(),
                        "node_id: 2 validate_only: true"),
                request(ReassignmentServiceGrpc.getCancelDecommissionMethod(), "node_id: 2"),
                request(
                        ReassignmentServiceGrpc.getCancelReassignmentsMethod(),
                        "partitions { topic {ref} }"),
                request(ReassignmentServiceGrpc.getCancelReassignmentsMethod(), "all: true"));
    }

    private List<Row> security() {
        return rows(
                request(SecurityServiceGrpc.getWhoAmIMethod(), ""),
                request(
                        SecurityServiceGrpc.getListDeniedActionsMethod(),
                        "topic: '{topic}' group: '{idle}'"),
                request(SecurityServiceGrpc.getCreateUserMethod(), "name: 'carol' password: 'one'"),
                request(
                        SecurityServiceGrpc.getSetPasswordMethod(),
                        "name: 'carol' password: 'two'"),
                request(SecurityServiceGrpc.getListUsersMethod(), ""),
                request(SecurityServiceGrpc.getBlockUsersMethod(), "names: 'mallory'"),
                request(SecurityServiceGrpc.getListBlockedUsersMethod(), ""),
                request(SecurityServiceGrpc.getUnblockUsersMethod(), "names: 'mallory'"),
                request(SecurityServiceGrpc.getDeleteUserMethod(), "name: 'carol'"),
                request(
                        SecurityServiceGrpc.getCreateAclsMethod(),
                        "acls { resource_type: ACL_RESOURCE_TYPE_CLUSTER principal: 'User:carol'"
                            + " operation: ACL_OPERATION_ALL permission: ACL_PERMISSION_DENY }"),
                request(SecurityServiceGrpc.getListAclsMethod(), ""),
                request(
                        SecurityServiceGrpc.getDeleteAclsMethod(),
                        "filters { principal: 'User:carol' }"),
                request(
                        SecurityServiceGrpc.getAlterQuotasMethod(),
                        "changes { entity { user_name: 'carol' } remove: 'producer_byte_rate' }"),
                request(SecurityServiceGrpc.getListQuotasMethod(), ""));
    }

    private List<Row> transactionAdmin() {
        var committed = "transactional_id: '" + cluster.committedTransactionalId + "'";
        var unused = "transactional_id: '" + cluster.unusedTransactionalId + "'";
        return rows(
                request(
                                ProduceServiceGrpc.getAppendMethod(),
                                "topic {ref} partition: 0 record_batch: 'x' " + unused)
                        .with(ROUTED),
                request(TransactionServiceGrpc.getListTransactionsMethod(), "").with(ROUTED),
                request(TransactionServiceGrpc.getDescribeTransactionMethod(), committed)
                        .with(LISTS_TOPICS, ROUTED),
                // The id has no open transaction, so the node has no abort to pass on.
                request(TransactionServiceGrpc.getAbortTransactionMethod(), unused));
    }

    private static List<Row> internal() {
        return Stream.of(
                        "ControllerService/Submit",
                        "ControllerService/Session",
                        "IdentityService/Identify",
                        "MetadataFeedService/FeedMetadata",
                        "MetadataFeedService/ReadHistoricalImage",
                        "NodeStatusService/Report",
                        "NodeStatusService/ListTimestamps",
                        "NodeStatusService/Ping",
                        "NodeStatusService/StreamPings",
                        "FormationService/DescribeFormation",
                        "QuorumRoleService/DescribeRole",
                        "QuorumRoleService/PrepareVoter",
                        "QuorumRoleService/RefreshRole",
                        "ReplicationService/Replicate",
                        "ReplicaSalvageService/CheckReplica",
                        "ReplicaSalvageService/TakeReplicaOffline",
                        "ReplicaSalvageService/ScanReplica",
                        "ReplicaSalvageService/ReadIntact",
                        "ReplicaSalvageService/RebuildReplica",
                        "ReplicaSalvageService/ReadStored",
                        "NodeStorageService/EstimateDeletion",
                        "NodeStorageService/ReadLogEnds",
                        "NodeStorageService/ListQuarantine",
                        "NodeStorageService/ReadQuarantine",
                        "NodeStorageService/DiscardQuarantine",
                        "SharePeerService/ShareHeartbeat",
                        "SharePeerService/SharePoll",
                        "SharePeerService/ShareAwait",
                        "SharePeerService/SaveResendOffset",
                        "SharePeerService/ShareScan",
                        "SharePeerService/ShareRead",
                        "TransactionalOffsetService/CommitInTransaction",
                        "SkippedRecordService/AcknowledgeSkipped",
                        "TransactionCoordinatorService/SendMessages",
                        "TransactionCoordinatorService/Init",
                        "TransactionCoordinatorService/End",
                        "TransactionCoordinatorService/Abort",
                        "TransactionCoordinatorService/Describe",
                        "TransactionCoordinatorService/List",
                        "NodeUsageService/ReadUsage")
                .map(
                        name ->
                                new Row(
                                        "weir.internal.v1." + name,
                                        _ -> List.of(),
                                        0,
                                        "",
                                        Set.of(INTERNAL)))
                .toList();
    }

    /// A row whose request is still text.
    private record Template(MethodDescriptor<?, ?> method, String text, Row row) {
        Template with(Row.Trait... traits) {
            return new Template(method, text, row.with(traits));
        }

        Template until(String end) {
            return new Template(method, text, row.until(end));
        }
    }

    private static Template request(MethodDescriptor<?, ?> method, String text) {
        return new Template(
                method, text, new Row(method.getFullMethodName(), _ -> List.of(), 0, "", Set.of()));
    }

    private List<Row> rows(Template... templates) {
        var rows = new ArrayList<Row>();
        for (var template : templates) {
            Stream.of("{ name: '{topic}' }", "{ id: '{id}' }")
                    .map(ref -> template.text.replace("{ref}", ref))
                    .distinct()
                    .forEach(
                            text ->
                                    rows.add(
                                            new Row(
                                                    template.row.api(),
                                                    subject ->
                                                            parse(template.method, text, subject),
                                                    0,
                                                    template.row.until(),
                                                    template.row.traits())));
        }
        return rows;
    }

    private List<Message> parse(MethodDescriptor<?, ?> method, String text, Row.Subject subject) {
        var prototype =
                (Message)
                        ((MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller())
                                .getMessagePrototype();
        var messages = new ArrayList<Message>();
        for (var each : text.split(" \\| ")) {
            var filled =
                    each.replace("{topic}", subject.topic())
                            .replace("{group}", subject.group())
                            .replace("{idle}", cluster.idleGroup)
                            .replace("{active}", cluster.activeGroup)
                            .replace("{classic}", cluster.classicGroup)
                            .replace("{offset}", String.valueOf(cluster.metadataOffset))
                            .replace(
                                    "{id}",
                                    TextFormat.escapeBytes(TopicRefs.bytes(subject.topicId())));
            var message = prototype.newBuilderForType();
            try {
                TextFormat.merge(filled, message);
            } catch (TextFormat.ParseException e) {
                throw new IllegalArgumentException(filled, e);
            }
            messages.add(message.build());
        }
        return messages;
    }
}
