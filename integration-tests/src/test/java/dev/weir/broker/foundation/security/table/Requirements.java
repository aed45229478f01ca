// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import dev.weir.broker.kafka.protocol.KafkaApi;

import java.util.List;
import java.util.stream.Stream;

/// The permissions that each public gRPC method and each Kafka API needs. [AuthorizationTableTest]
/// checks them against a cluster, and writes `docs/reference/permissions.md` from them.
final class Requirements {
    private static final String PRODUCE_OPTIONS =
            "With `keep_offsets`, also `ALTER_CONFIGS` on the topic."
                    + " With `key_unchanged_since`, also `READ`.";
    private static final String ANY_TOPIC =
            "Any one topic is enough, and it need not exist (KIP-679).";
    private static final String OPERATE = "ALTER cluster or OPERATE cluster";
    private static final String GRANT = "With `GRANT` instead, only the ACLs of those resources.";
    private static final String PATTERN = "A pattern matches only topics with `DESCRIBE`.";
    private static final String VISIBLE_TOPICS = "Shows only topics with `DESCRIBE`.";
    private static final String VISIBLE_GROUPS = "Lists only groups with `DESCRIBE`.";
    private static final String VISIBLE_METADATA =
            "Shows only topics with `DESCRIBE`, and configuration with `DESCRIBE_CONFIGS`.";
    private static final String NAMED_TOPICS =
            "A request for all partitions needs no permission on topics.";
    private static final String CLASSIC =
            "Also needs `DESCRIBE` on the topics that the response contains.";
    private static final String CONFIG_SCOPES =
            "For a group, the same operation on the group; for a broker, on the cluster.";
    private static final String UNKNOWN_TOPICS =
            "A topic without `DESCRIBE` is reported as unknown.";

    private Requirements() {}

    static List<Requirement> all() {
        return Stream.of(
                        grpcRecords(),
                        grpcShareGroups(),
                        grpcSchemas(),
                        grpcStatus(),
                        grpcAdmin(),
                        grpcReassignment(),
                        kafkaRecords(),
                        kafkaAdmin(),
                        kafkaTransactions(),
                        security())
                .flatMap(List::stream)
                .toList();
    }

    private static List<Requirement> grpcRecords() {
        return List.of(
                grpc("ProduceService/Produce", "WRITE topic")
                        .note("Checked for every request on the stream. " + PRODUCE_OPTIONS),
                grpc("ProduceService/Append", "WRITE topic").note(PRODUCE_OPTIONS),
                grpc("ProduceService/Append", "WRITE topic", "WRITE transactional_id")
                        .variant("in a transaction", "transactional_id")
                        .note("The same applies to `Produce`."),
                grpc("ProduceService/Encode", "DESCRIBE topic")
                        .note(
                                "The topic is the subject without `-key` or `-value`. The same"
                                        + " applies to the schemas of a `RecordSet`."),
                grpc("ProduceService/InitProducer", "IDEMPOTENT_WRITE cluster or WRITE topic")
                        .note(ANY_TOPIC),
                grpc("FetchService/Fetch", "READ topic")
                        .note("Checked for every response on the stream."),
                grpc("FetchService/Read", "READ topic"),
                grpc("FetchService/Search", "READ topic"),
                grpc("FetchService/Decode", "READ topic")
                        .note(
                                "Only for `group_filter_topic`. Without it, a schema is used if the"
                                        + " caller has `DESCRIBE` on one of its subjects."),
                grpc("FetchService/ListOffsets", "DESCRIBE topic"),
                grpc("GroupService/Consume", "READ group", "READ topic")
                        .note(PATTERN + " The outputs of a result need `WRITE` on their topics."),
                grpc("GroupService/Join", "READ group", "READ topic").note(PATTERN),
                grpc("GroupService/CommitOffsets", "READ group", "READ topic")
                        .variant("setting offsets", "offsets {"),
                grpc("GroupService/CommitOffsets", "DELETE group", "READ topic")
                        .variant("removing offsets", "removed {"),
                grpc("GroupService/FetchOffsets", "DESCRIBE group", "DESCRIBE topic")
                        .note("A request for all partitions shows only topics with `DESCRIBE`."),
                grpc("TransactionService/Transact", "WRITE transactional_id", "WRITE topic")
                        .variant("writing records", "write {"),
                grpc(
                                "TransactionService/Transact",
                                "WRITE transactional_id",
                                "READ group",
                                "READ topic")
                        .variant("committing offsets", "offsets {"),
                grpc("GroupService/ListGroups").note(VISIBLE_GROUPS),
                grpc("GroupService/DescribeGroup", "DESCRIBE group").note(VISIBLE_TOPICS),
                grpc("GroupService/DeleteGroup", "DELETE group"),
                grpc("TransactionService/ListTransactions")
                        .note("Lists only transactional ids with `DESCRIBE`."),
                grpc("TransactionService/DescribeTransaction", "DESCRIBE transactional_id")
                        .note(VISIBLE_TOPICS),
                grpc(
                        "TransactionService/AbortTransaction",
                        "WRITE transactional_id or " + OPERATE));
    }

    private static List<Requirement> grpcShareGroups() {
        return List.of(
                grpc("ShareGroupService/Receive", "READ group", "READ topic")
                        .note("Checked for every delivery and acknowledgement."),
                grpc("ShareGroupService/FindShareCoordinator", "DESCRIBE group"),
                grpc("ShareGroupService/ListShareGroups").note(VISIBLE_GROUPS),
                grpc("ShareGroupService/DescribeShareGroup", "DESCRIBE group").note(VISIBLE_TOPICS),
                grpc("ShareGroupService/ResetShareOffsets", "READ group", "READ topic"),
                grpc("ShareGroupService/DeleteShareOffsets", "DELETE group", "READ topic"),
                grpc("ShareGroupService/GiveUpRecord", "READ group", "READ topic"),
                grpc("ShareGroupService/CountDeadLetters", "READ group")
                        .note("Also needs `READ` on the dead-letter topic."),
                grpc("ShareGroupService/ResendDeadLetters", "READ group")
                        .note(
                                "Also needs `READ` on the dead-letter topic, and `WRITE` on the"
                                        + " source topics."));
    }

    private static List<Requirement> grpcSchemas() {
        return List.of(
                grpc("SchemaService/RegisterSchema", "WRITE topic")
                        .note(
                                "The topic of a subject is its name without a final `-key` or"
                                        + " `-value`. References need `DESCRIBE`."),
                grpc("SchemaService/RegisterSchema", "ALTER_CONFIGS cluster")
                        .variant("import", "origin"),
                grpc("SchemaService/LookupSchema", "DESCRIBE topic"),
                grpc("SchemaService/CheckSchemaCompatibility", "DESCRIBE topic"),
                grpc("SchemaService/GetSchema")
                        .note(
                                "A schema is reported as unknown without `DESCRIBE` on one of its"
                                        + " subjects."),
                grpc("SchemaService/GetSchemaVersion", "DESCRIBE topic"),
                grpc("SchemaService/ListSubjects").note("Shows only subjects with `DESCRIBE`."),
                grpc("SchemaService/ListSchemaVersions")
                        .note("Shows only subjects with `DESCRIBE`."),
                grpc("SchemaService/ListSchemaVersions", "DESCRIBE topic")
                        .variant("one subject", "exact"),
                grpc("SchemaService/ListSchemaReferrers", "DESCRIBE topic"),
                grpc("SchemaService/DeleteSchemaVersions", "DELETE topic"),
                grpc("SchemaService/GetSchemaSettings", "DESCRIBE topic")
                        .note("The registry's settings need no permission."),
                grpc("SchemaService/AlterSchemaSettings", "ALTER_CONFIGS topic")
                        .variant("subject", "subject"),
                grpc("SchemaService/AlterSchemaSettings", "ALTER_CONFIGS cluster")
                        .variant("registry, or the mode `IMPORT`", "clear_mode"),
                grpc("SchemaService/DescribeSchemaRegistry", "DESCRIBE cluster"),
                grpc("SchemaService/RaiseNextSchemaId", "ALTER_CONFIGS cluster"));
    }

    private static List<Requirement> grpcStatus() {
        return List.of(
                grpc("MetadataService/GetServerInfo"),
                grpc("MetadataService/ListTopics").note(VISIBLE_TOPICS),
                grpc("MetadataService/DescribeTopic", "DESCRIBE topic")
                        .note(
                                "Without `DESCRIBE_CONFIGS`, the configuration has only"
                                        + " `cleanup.policy` and `max.message.bytes`."),
                grpc("MetadataService/DescribeReplicas", "DESCRIBE topic"),
                grpc("MetadataService/DescribeCluster", "DESCRIBE cluster")
                        .note(
                                "Only with `include_node_info`. The list of brokers needs no"
                                        + " permission."),
                grpc("MetadataService/DescribeQuorum", "DESCRIBE cluster"),
                grpc("MetadataService/DescribeNodeConfigs", "DESCRIBE_CONFIGS cluster"),
                grpc("MetadataService/GetMetadata").note(VISIBLE_METADATA),
                grpc("MetadataService/GetMetadata", "DESCRIBE cluster")
                        .variant("at a past offset", "at_offset")
                        .note(VISIBLE_METADATA),
                grpc("MetadataService/WatchMetadata", "DESCRIBE cluster").note(VISIBLE_METADATA),
                grpc("ClusterStatusService/DescribeNodes", "DESCRIBE cluster"),
                grpc("ClusterStatusService/ListConnections", "DESCRIBE cluster"),
                grpc("ClusterStatusService/SearchTopics").note(VISIBLE_TOPICS),
                grpc("ClusterStatusService/SearchGroups").note(VISIBLE_GROUPS),
                grpc("ClusterStatusService/DescribeGroupProgress", "DESCRIBE group")
                        .note(VISIBLE_TOPICS),
                grpc("ClusterStatusService/ListChanges", "DESCRIBE cluster")
                        .note(
                                "Lists only changes of topics and groups with `DESCRIBE`, including"
                                        + " changes of their configuration."),
                grpc("AuditService/ListAuditEvents", "READ topic __weir_audit")
                        .note("An ACL for `*` does not allow it."),
                grpc("ExplainService/ExplainPartition", "DESCRIBE topic"),
                grpc("ExplainService/ExplainRecord", "DESCRIBE topic"),
                grpc("ExplainService/ExplainGroup", "DESCRIBE group").note(VISIBLE_TOPICS),
                grpc("ExplainService/ExplainCluster", "DESCRIBE cluster").note(VISIBLE_TOPICS));
    }

    private static List<Requirement> grpcAdmin() {
        return List.of(
                grpc("AdminService/CreateTopic", "CREATE topic or CREATE cluster"),
                grpc("AdminService/CreateTopics", "CREATE topic or CREATE cluster"),
                grpc("AdminService/DeleteTopic", "DELETE topic"),
                grpc("AdminService/AlterTopic", "ALTER topic").variant("partitions", "partitions"),
                grpc("AdminService/AlterTopic", "ALTER_CONFIGS topic")
                        .variant("configuration", "set_configs"),
                grpc("AdminService/DeleteRecords", "DELETE topic"),
                grpc("AdminService/AttachRemoteLog", "ALTER cluster", "WRITE topic"),
                grpc("AdminService/SalvagePartition", OPERATE, "ALTER topic"),
                grpc("AdminService/DescribeConfigs", "DESCRIBE_CONFIGS topic")
                        .variant("topic", "topic:"),
                grpc("AdminService/DescribeConfigs", "DESCRIBE_CONFIGS group")
                        .variant("group", "group:"),
                grpc("AdminService/DescribeConfigs", "DESCRIBE_CONFIGS cluster")
                        .variant("cluster or broker", "cluster:"),
                grpc("AdminService/AlterConfigs", "ALTER_CONFIGS topic").variant("topic", "topic:"),
                grpc("AdminService/AlterConfigs", "ALTER_CONFIGS group").variant("group", "group:"),
                grpc("AdminService/AlterConfigs", "ALTER_CONFIGS cluster")
                        .variant("cluster or broker", "cluster:")
                        .note(
                                "`OPERATE` is enough for the keys of draining, balancing and"
                                        + " throttling."),
                grpc("AdminService/ListQuarantine", "DESCRIBE cluster")
                        .note("Lists only topics with `DESCRIBE`."),
                grpc("AdminService/ReadQuarantine", "DESCRIBE cluster")
                        .note(
                                "Also needs `READ` on the entry's topic, or `ALTER` on the cluster"
                                        + " if the topic does not exist."),
                grpc("AdminService/DiscardQuarantine", OPERATE)
                        .note("Also needs `DELETE` on the entry's topic, if it exists."),
                grpc("AdminService/ElectLeaders", OPERATE, "DESCRIBE topic").note(NAMED_TOPICS),
                grpc("AdminService/ListLosses", "DESCRIBE cluster", "DESCRIBE topic")
                        .note("A request for all topics only counts those without `DESCRIBE`."),
                grpc("AdminService/AcknowledgeLoss", OPERATE, "DESCRIBE topic")
                        .note(
                                "The records that a group has missed also need `DESCRIBE` on the"
                                        + " group."),
                grpc("AdminService/AlterVoters", OPERATE),
                grpc("AdminService/ReplaceVoter", OPERATE),
                grpc("AdminService/AddVoter", OPERATE),
                grpc("AdminService/RemoveVoter", OPERATE),
                grpc("AdminService/RemoveBroker", OPERATE),
                grpc("AdminService/FinalizeUpgrade", OPERATE));
    }

    private static List<Requirement> grpcReassignment() {
        return List.of(
                grpc("ReassignmentService/ReassignPartitions", OPERATE, "DESCRIBE topic"),
                grpc("ReassignmentService/ChangeReplicationFactor", OPERATE, "DESCRIBE topic"),
                grpc("ReassignmentService/CancelReassignments", OPERATE, "DESCRIBE topic")
                        .note(NAMED_TOPICS),
                grpc("ReassignmentService/BalanceCluster", OPERATE),
                grpc("ReassignmentService/DecommissionNode", OPERATE),
                grpc("ReassignmentService/CancelDecommission", OPERATE),
                grpc("ReassignmentService/ListReassignments", "DESCRIBE cluster")
                        .note(VISIBLE_TOPICS));
    }

    private static List<Requirement> kafkaRecords() {
        return List.of(
                kafka(KafkaApi.PRODUCE, "WRITE topic"),
                kafka(KafkaApi.INIT_PRODUCER_ID, "IDEMPOTENT_WRITE cluster or WRITE topic")
                        .note(ANY_TOPIC),
                kafka(KafkaApi.FETCH, "READ topic"),
                kafka(KafkaApi.LIST_OFFSETS, "DESCRIBE topic"),
                kafka(KafkaApi.OFFSET_FOR_LEADER_EPOCH, "DESCRIBE topic"),
                kafka(KafkaApi.DESCRIBE_PRODUCERS, "READ topic"),
                kafka(KafkaApi.FIND_COORDINATOR, "DESCRIBE group"),
                kafka(KafkaApi.JOIN_GROUP, "READ group").note(CLASSIC),
                kafka(KafkaApi.SYNC_GROUP, "READ group").note(CLASSIC),
                kafka(KafkaApi.HEARTBEAT, "READ group"),
                kafka(KafkaApi.LEAVE_GROUP, "READ group"),
                kafka(KafkaApi.CONSUMER_GROUP_HEARTBEAT, "READ group", "DESCRIBE topic")
                        .note(PATTERN),
                kafka(KafkaApi.OFFSET_COMMIT, "READ group", "READ topic"),
                kafka(KafkaApi.OFFSET_FETCH, "DESCRIBE group", "DESCRIBE topic")
                        .using("name='open'")
                        .note("A request for all topics omits those without `DESCRIBE`."),
                kafka(KafkaApi.OFFSET_DELETE, "DELETE group", "READ topic"),
                kafka(KafkaApi.LIST_GROUPS).note(VISIBLE_GROUPS),
                kafka(KafkaApi.DESCRIBE_GROUPS, "DESCRIBE group").note(VISIBLE_TOPICS),
                kafka(KafkaApi.CONSUMER_GROUP_DESCRIBE, "DESCRIBE group", "DESCRIBE topic")
                        .note("For each topic that is assigned to a member."),
                kafka(KafkaApi.DELETE_GROUPS, "DELETE group"),
                kafka(KafkaApi.SHARE_GROUP_HEARTBEAT, "READ group", "DESCRIBE topic"),
                kafka(KafkaApi.SHARE_FETCH, "READ group", "READ topic"),
                kafka(KafkaApi.SHARE_ACKNOWLEDGE, "READ group", "READ topic"),
                kafka(KafkaApi.SHARE_GROUP_DESCRIBE, "DESCRIBE group", "DESCRIBE topic")
                        .note("For each topic of the group."),
                kafka(KafkaApi.DESCRIBE_SHARE_GROUP_OFFSETS, "DESCRIBE group", "DESCRIBE topic")
                        .note("A request for all topics omits those without `DESCRIBE`."),
                kafka(KafkaApi.ALTER_SHARE_GROUP_OFFSETS, "READ group", "READ topic"),
                kafka(KafkaApi.DELETE_SHARE_GROUP_OFFSETS, "DELETE group", "READ topic"));
    }

    private static List<Requirement> kafkaAdmin() {
        return List.of(
                kafka(KafkaApi.API_VERSIONS),
                kafka(KafkaApi.METADATA, "DESCRIBE topic")
                        .using("name='open'")
                        .note(
                                "A request for all topics omits those without `DESCRIBE`. Automatic"
                                    + " creation also needs the permission for `CreateTopics`."),
                kafka(KafkaApi.DESCRIBE_TOPIC_PARTITIONS, "DESCRIBE topic")
                        .using("TopicRequest(name='open'")
                        .note("A request for all topics omits those without `DESCRIBE`."),
                kafka(KafkaApi.DESCRIBE_CLUSTER),
                kafka(KafkaApi.DESCRIBE_QUORUM, "DESCRIBE cluster"),
                kafka(KafkaApi.DESCRIBE_LOG_DIRS, "DESCRIBE cluster").note(VISIBLE_TOPICS),
                kafka(KafkaApi.CREATE_TOPICS, "CREATE topic or CREATE cluster")
                        .note("The response has the configuration only with `DESCRIBE_CONFIGS`."),
                kafka(KafkaApi.DELETE_TOPICS, "DELETE topic"),
                kafka(KafkaApi.DELETE_RECORDS, "DELETE topic"),
                kafka(KafkaApi.CREATE_PARTITIONS, "ALTER topic"),
                kafka(KafkaApi.LIST_CONFIG_RESOURCES, "DESCRIBE_CONFIGS cluster")
                        .note("Lists only topics and groups with `DESCRIBE`."),
                kafka(KafkaApi.DESCRIBE_CONFIGS, "DESCRIBE_CONFIGS topic").note(CONFIG_SCOPES),
                kafka(KafkaApi.ALTER_CONFIGS, "ALTER_CONFIGS topic").note(CONFIG_SCOPES),
                kafka(KafkaApi.INCREMENTAL_ALTER_CONFIGS, "ALTER_CONFIGS topic")
                        .note(CONFIG_SCOPES),
                kafka(KafkaApi.ELECT_LEADERS, OPERATE).note(UNKNOWN_TOPICS),
                kafka(KafkaApi.ALTER_PARTITION_REASSIGNMENTS, OPERATE).note(UNKNOWN_TOPICS),
                kafka(KafkaApi.LIST_PARTITION_REASSIGNMENTS, "DESCRIBE cluster")
                        .note(VISIBLE_TOPICS),
                kafka(KafkaApi.UNREGISTER_BROKER, OPERATE));
    }

    private static List<Requirement> kafkaTransactions() {
        return List.of(
                kafka(KafkaApi.FIND_COORDINATOR, "DESCRIBE transactional_id")
                        .variant("transactional id", "keyType=1"),
                kafka(KafkaApi.INIT_PRODUCER_ID, "WRITE transactional_id")
                        .variant("with a transactional id", "transactionalId='t'"),
                kafka(KafkaApi.PRODUCE, "WRITE transactional_id", "WRITE topic")
                        .variant("in a transaction", "transactionalId='t'"),
                kafka(KafkaApi.ADD_PARTITIONS_TO_TXN, "WRITE transactional_id", "WRITE topic"),
                kafka(KafkaApi.ADD_OFFSETS_TO_TXN, "WRITE transactional_id", "READ group"),
                kafka(
                        KafkaApi.TXN_OFFSET_COMMIT,
                        "WRITE transactional_id",
                        "READ group",
                        "READ topic"),
                kafka(KafkaApi.END_TXN, "WRITE transactional_id"),
                kafka(KafkaApi.WRITE_TXN_MARKERS, "ALTER cluster"),
                kafka(KafkaApi.DESCRIBE_TRANSACTIONS, "DESCRIBE transactional_id")
                        .note(VISIBLE_TOPICS),
                kafka(KafkaApi.LIST_TRANSACTIONS)
                        .note("Lists only transactional ids with `DESCRIBE`."));
    }

    private static List<Requirement> security() {
        return List.of(
                grpc("SecurityService/WhoAmI"),
                grpc("SecurityService/ListDeniedActions"),
                grpc("SecurityService/BlockUsers", OPERATE),
                grpc("SecurityService/UnblockUsers", "ALTER cluster"),
                grpc("SecurityService/ListBlockedUsers", "DESCRIBE cluster"),
                grpc("SecurityService/CreateUser", "ALTER cluster"),
                grpc("SecurityService/SetPassword", "ALTER cluster")
                        .note("None for the caller's own password, with `current_password`."),
                grpc("SecurityService/DeleteUser", "ALTER cluster"),
                grpc("SecurityService/ListUsers", "DESCRIBE cluster"),
                grpc("SecurityService/CreateAcls", "ALTER cluster").note(GRANT),
                grpc("SecurityService/DeleteAcls", "ALTER cluster").note(GRANT),
                grpc("SecurityService/ListAcls", "DESCRIBE cluster").note(GRANT),
                grpc("SecurityService/AlterQuotas", "ALTER_CONFIGS cluster"),
                grpc("SecurityService/ListQuotas", "DESCRIBE_CONFIGS cluster"),
                kafka(KafkaApi.SASL_HANDSHAKE),
                kafka(KafkaApi.SASL_AUTHENTICATE),
                kafka(KafkaApi.DESCRIBE_ACLS, "DESCRIBE cluster").note(GRANT),
                kafka(KafkaApi.CREATE_ACLS, "ALTER cluster").note(GRANT),
                kafka(KafkaApi.DELETE_ACLS, "ALTER cluster").note(GRANT),
                kafka(KafkaApi.DESCRIBE_USER_SCRAM_CREDENTIALS, "DESCRIBE cluster"),
                kafka(KafkaApi.ALTER_USER_SCRAM_CREDENTIALS, "ALTER cluster"),
                kafka(KafkaApi.DESCRIBE_CLIENT_QUOTAS, "DESCRIBE_CONFIGS cluster"),
                kafka(KafkaApi.ALTER_CLIENT_QUOTAS, "ALTER_CONFIGS cluster"));
    }

    private static Requirement grpc(String method, String... needs) {
        return Requirement.of("weir.v1." + method, needs);
    }

    private static Requirement kafka(KafkaApi api, String... needs) {
        return Requirement.of(api.name(), needs);
    }
}
