// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import com.fasterxml.jackson.databind.JsonNode;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The deliberate differences between Weir and Kafka. The comment of each rule says what Weir does,
/// and why. `docs/reference/kafka-compatibility.md` links here, and describes the differences that
/// applications can notice.
enum AllowedDifference {
    // Features that Weir does not have.
    /// ApiVersions lists only the requests and features that Weir supports, because clients use the
    /// list to select their requests.
    API_SET(
            d ->
                    d.is(ApiKeys.API_VERSIONS)
                            && d.path()
                                    .matches("(api_keys|supported_features|finalized_features).*")),
    /// ListConfigResources lists no loggers, because log levels are set in the node's file.
    BROKER_LOGGERS(
            d ->
                    d.is(ApiKeys.LIST_CONFIG_RESOURCES)
                            && d.weir().isMissingNode()
                            && d.kafka().path("resource_type").asInt()
                                    == ConfigRequestGenerator.BROKER_LOGGER),

    /// An ACL for a range of addresses (KIP-1276) is rejected, because Weir would not enforce it.
    ACL_ADDRESS_RANGE(
            d ->
                    d.is(ApiKeys.CREATE_ACLS)
                            && d.isError(Errors.NONE, Errors.INVALID_REQUEST)
                            && d.has("host", host -> host.asText().contains("/"))),
    /// In a group with both protocols, the classic members share a generation with its own
    /// numbering. Kafka reports their member epochs. Clients only send the number back.
    MIXED_GROUP(
            d ->
                    d.has(MembershipRequestGenerator.MIXED, JsonNode::asBoolean)
                            && d.is(ApiKeys.JOIN_GROUP)
                            && d.path().equals("generation_id")),

    // Clusters.
    /// The Metadata request that creates a topic waits for it and returns it, so the client needs
    /// no retry.
    AUTOMATIC_CREATION(
            d ->
                    d.has(ReplicaRequestGenerator.CREATES_TOPIC, JsonNode::asBoolean)
                            && d.isError(Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.NONE)),
    /// Only a node with a replica names the leader when it refuses a Fetch. Without this optional
    /// hint, clients request metadata.
    FETCH_LEADER_HINT(
            d ->
                    d.is(ApiKeys.FETCH)
                            && d.has(ReplicaRequestGenerator.AT_NON_REPLICA, JsonNode::asBoolean)
                            && d.path()
                                    .matches("node_endpoints|responses.partitions.current_leader")
                            && d.weir().isMissingNode()),
    /// The response to a refused batch has the replica's log start offset instead of -1. Clients
    /// use the value only after `UNKNOWN_PRODUCER_ID`.
    REFUSED_LOG_START(
            d ->
                    d.is(ApiKeys.PRODUCE)
                            && d.path().endsWith("log_start_offset")
                            && d.kafka().asLong() == -1
                            && d.weirParent().path("error_code").asInt() != 0),

    // Transactions.
    /// After a timeout, an abort succeeds, AddPartitionsToTxn 3 fails with `UNKNOWN_PRODUCER_ID`,
    /// and every commit is reported as fenced. More producers can continue than on Kafka.
    TRANSACTION_TIMEOUT(AllowedDifference::isAfterTimeout),
    /// After a marker, DescribeProducers reports the coordinator epoch -1 and the timestamp of the
    /// producer's last batch. Weir needs no coordinator epoch to abort a transaction.
    MARKER_DETAILS(
            d ->
                    d.is(ApiKeys.DESCRIBE_PRODUCERS)
                            && d.kafkaParent().path("coordinator_epoch").isTextual()
                            && ((d.path().endsWith("coordinator_epoch") && d.weir().asInt() == -1)
                                    || (d.path().endsWith("last_timestamp")
                                            && d.kafka().isTextual()))),
    /// The start time of a completed transaction is -1, because Weir tracks only the age of open
    /// ones.
    ENDED_START_TIME(
            d ->
                    d.path().endsWith("transaction_start_time_ms")
                            && d.weir().asLong() == -1
                            && d.weirParent()
                                    .path("transaction_state")
                                    .asText()
                                    .startsWith("Complete")),
    /// Fetch omits aborted transactions that begin after the last stable offset, because the
    /// response has none of their records.
    LATER_ABORTS(
            d ->
                    d.path().endsWith("aborted_transactions")
                            && d.weir().isMissingNode()
                            && d.kafka().path("first_offset").asLong(-1)
                                    >= d.kafkaParent().path("last_stable_offset").asLong()),

    /// A commit without partitions succeeds, because clients treat Kafka's error as fatal although
    /// nothing is lost. If a legacy client has aborted its previous transaction, the request looks
    /// like a late commit and fails as on Kafka.
    EMPTY_COMMIT(
            d ->
                    d.is(ApiKeys.END_TXN)
                            && d.kafkaParent().path("error_code").asInt()
                                    == Errors.INVALID_TXN_STATE.code()
                            && d.weirParent().path("error_code").asInt() == 0),
    /// Only partitions with records of a transaction get a marker, because it would have no effect
    /// in the others. A marker has 78 bytes, and the transactions in this topic have no records.
    UNUSED_PARTITION_MARKER(
            d ->
                    d.is(ApiKeys.DESCRIBE_LOG_DIRS)
                            && d.location().matches(".*-transactions].*\\.partition_size")
                            && d.kafka().asLong() == 78
                            && d.weir().asLong(-1) == 0),
    /// FindCoordinator rejects an empty transactional id, as every other request does.
    EMPTY_TRANSACTIONAL_ID(
            d ->
                    d.is(ApiKeys.FIND_COORDINATOR)
                            && d.has("key_type", 1)
                            && d.weirParent().path("error_code").asInt()
                                    == Errors.INVALID_REQUEST.code()),

    // Configuration.
    /// Topics also have the keys of Weir's own features, and three keys that tools for Kafka 3
    /// still set.
    EXTRA_TOPIC_CONFIGS(
            d ->
                    d.path().endsWith(".configs")
                            && d.kafka().isMissingNode()
                            && d.configName()
                                    .matches(
                                            "(confluent\\.)?(key|value)\\.(schema.validation|subject.name.strategy)|"
                                                + "unclean.local.retention.enable|durability|conditional.append.enable|message\\.(downconversion.enable|format.version|timestamp.difference.max.ms)")),
    /// A group with a dead-letter topic also names the user who configured it, because dead letters
    /// are written with that user's permissions.
    DEAD_LETTER_PRINCIPAL(
            d ->
                    d.path().endsWith(".configs")
                            && d.kafka().isMissingNode()
                            && d.configName().equals("errors.deadletterqueue.principal")),
    /// Weir reports its own defaults. Those of share groups discard no job.
    CONFIG_DEFAULTS(AllowedDifference::isOtherDefault),
    /// A retention below -1 is rejected, because Kafka defines none. Level 0 is accepted, because
    /// it is valid in gzip. `max.decompressed.message.bytes` is at least 64 MiB, because Weir would
    /// not enforce a lower limit.
    CONFIG_RANGES(AllowedDifference::isOutOfRange),
    /// CreateTopics returns normalized values, because Weir stores the parsed value.
    CANONICAL_CONFIG_VALUES(
            d ->
                    d.is(ApiKeys.CREATE_TOPICS)
                            && d.path().endsWith("configs.value")
                            && d.kafka()
                                    .asText()
                                    .replaceAll("[ +]|\\.0$", "")
                                    .equalsIgnoreCase(d.weir().asText().replaceAll("\\.0$", ""))),
    /// The synonym of a default is the key that holds it in Weir. Broker keys such as
    /// `log.roll.hours` are derived from that key.
    DEFAULT_SYNONYMS(
            d ->
                    d.path().endsWith(".synonyms")
                            && (d.kafka().isMissingNode() ? d.weir() : d.kafka())
                                            .path("source")
                                            .asInt()
                                    == 5),
    /// An unknown broker key is rejected. Weir has no plugins that could read it, so it must be a
    /// typing error.
    UNKNOWN_BROKER_CONFIG(
            d ->
                    d.is(ApiKeys.ALTER_CONFIGS, ApiKeys.INCREMENTAL_ALTER_CONFIGS)
                            && d.has("resource_type", ConfigRequestGenerator.BROKER)
                            && d.has("name", name -> name.asText().matches("|no.such.key"))
                            && d.isErrorCode()
                            && d.weir().asInt() != 0),
    /// AlterConfigs for all brokers may omit `min.insync.replicas`, because its default is safe.
    CLUSTER_MIN_ISR(
            d ->
                    d.is(ApiKeys.ALTER_CONFIGS)
                            && d.has("resource_type", ConfigRequestGenerator.BROKER)
                            && d.has("resource_name", name -> name.asText().isEmpty())
                            && d.isError(Errors.INVALID_CONFIG, Errors.NONE)),

    // ACLs.
    /// An unknown code in an ACL or filter fails with `INVALID_REQUEST`. Kafka closes the
    /// connection, which does not identify the problem.
    ACL_UNKNOWN_CODE(
            d ->
                    d.is(ApiKeys.CREATE_ACLS, ApiKeys.DELETE_ACLS, ApiKeys.DESCRIBE_ACLS)
                            && d.path().equals(BrokerClient.CONNECTION)
                            && d.weir().isMissingNode()
                            && Stream.of(
                                            "resource_type",
                                            "resource_type_filter",
                                            "resource_pattern_type",
                                            "pattern_type_filter",
                                            "operation",
                                            "permission_type")
                                    .anyMatch(field -> d.has(field, 0))),
    /// An ACL that can never match is rejected. It does not do what its author expects, which is
    /// dangerous if it denies.
    ACL_NEVER_MATCHES(
            d ->
                    d.is(ApiKeys.CREATE_ACLS)
                            && d.isError(Errors.NONE, Errors.INVALID_REQUEST)
                            && (d.has("host", host -> host.asText().equals("example.com"))
                                    || d.has("resource_name", name -> name.asText().contains("*"))
                                    || (d.has("resource_type", 4)
                                            && d.has("resource_pattern_type", 4)))),

    /// If a request deletes a missing credential and names it twice, both errors apply. Weir checks
    /// the request before the state.
    SCRAM_DUPLICATE(
            d ->
                    d.is(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS)
                            && d.isError(Errors.RESOURCE_NOT_FOUND, Errors.DUPLICATE_RESOURCE)),

    // Safety.
    /// An unclean election can lose acknowledged records, so the operator must list the partitions.
    UNCLEAN_ELECTION(AllowedDifference::isUncleanElection),
    /// Fetch returns a record only after it is flushed, because consumers must not read a record
    /// that a crash could still lose.
    FETCH_BEFORE_FLUSH(
            d ->
                    d.has(FetchRequestGenerator.BEFORE_FLUSH, JsonNode::asBoolean)
                            && d.path()
                                    .matches(
                                            "responses.partitions.(high_watermark|last_stable_offset|records)")
                            && d.weirParent().path("high_watermark").asLong()
                                    < d.kafkaParent().path("high_watermark").asLong()),
    /// DeleteRecords stops at the start of an open transaction. Kafka removes records that no
    /// `read_committed` consumer could read yet, and the transaction then commits only in part.
    DELETE_OPEN_TRANSACTION(AllowedDifference::stopsAtStableOffset),
    /// A Fetch that has 64 KiB can end early, and a restart ends a segment. Older data is verified
    /// against its checksums, and is read separately from recent data.
    SHORT_FETCH(AllowedDifference::isShortFetch),
    /// A producer's first batch in a partition is refused if it might overtake an earlier one,
    /// which could then never be stored (KAFKA-15591, KAFKA-19880).
    FIRST_SEQUENCE(
            d ->
                    d.batch().filter(batch -> batch.baseSequence() > 0).isPresent()
                            && d.isError(Errors.NONE, Errors.NOT_ENOUGH_REPLICAS)),
    /// Trailing bytes after a batch and a negative producer epoch are rejected. No correct producer
    /// sends them, and accepting them would hide the bug.
    MALFORMED_BATCH(
            d ->
                    d.weirFails(Errors.INVALID_RECORD)
                            && d.batch()
                                    .filter(
                                            batch ->
                                                    batch.defect()
                                                                    == GeneratedBatch.Defect
                                                                            .TRAILING_BYTES
                                                            || (batch.producerId().isTextual()
                                                                    && batch.producerEpoch() < 0))
                                    .isPresent()),
    /// A heartbeat for a deleted group gets `UNKNOWN_MEMBER_ID`, so that the consumer rejoins
    /// instead of failing.
    UNKNOWN_GROUP_HEARTBEAT(
            d ->
                    d.is(ApiKeys.CONSUMER_GROUP_HEARTBEAT)
                            && d.isError(Errors.GROUP_ID_NOT_FOUND, Errors.UNKNOWN_MEMBER_ID)),

    // Restrictions of Kafka that Weir does not need.
    /// Every topic accepts a batch with the `LogAppendTime` attribute, because a batch that is
    /// forwarded to a new leader may already have it.
    APPEND_TIME_ATTRIBUTE(
            d ->
                    d.batch()
                                    .filter(
                                            batch ->
                                                    batch.defect()
                                                            == GeneratedBatch.Defect
                                                                    .LOG_APPEND_TIME)
                                    .isPresent()
                            && d.isError(Errors.INVALID_TIMESTAMP, Errors.NONE)),
    /// The topics `a.b` and `a_b` can both exist, because metrics have the topic's name in a label.
    TOPIC_NAME_COLLISION(
            d ->
                    d.is(ApiKeys.CREATE_TOPICS)
                            && d.has("name", name -> name.asText().endsWith("c_d"))
                            && d.kafkaFails(Errors.INVALID_TOPIC_EXCEPTION)),
    /// A dead-letter topic's name may start with `__`, because Weir reserves only the names of its
    /// internal topics.
    DEAD_LETTER_TOPIC_NAME(
            d ->
                    d.setsConfig("errors.deadletterqueue.topic.name", "__jobs")
                            && d.isError(Errors.INVALID_CONFIG, Errors.NONE)),
    /// A commit with another member's instance id is fenced, as in a classic group. A replaced
    /// classic member would otherwise rejoin and replace its successor.
    REPLACED_MEMBER_COMMIT(
            d ->
                    d.is(ApiKeys.OFFSET_COMMIT, ApiKeys.TXN_OFFSET_COMMIT)
                            && d.has("group_instance_id", JsonNode::isTextual)
                            && d.isError(Errors.UNKNOWN_MEMBER_ID, Errors.FENCED_INSTANCE_ID)),
    /// The only member of a classic group can rejoin with other protocols, because it need not be
    /// compatible with any other member.
    SOLE_MEMBER_PROTOCOL(
            d ->
                    d.has(ClassicGroupRequestGenerator.SOLE_MEMBER, JsonNode::asBoolean)
                            && d.isError(Errors.INCONSISTENT_GROUP_PROTOCOL, Errors.NONE)
                            && !d.has("protocols", JsonNode::isEmpty)),

    // Bugs and unintended behavior of Kafka.
    /// Some invalid requests cause an exception in Kafka. Weir returns a specific error or a normal
    /// response.
    KAFKA_INTERNAL_ERROR(
            d ->
                    d.kafkaFails(Errors.UNKNOWN_SERVER_ERROR)
                            || (!d.path().contains(".")
                                    && d.kafkaParent().findPath("error_code").asInt()
                                            == Errors.UNKNOWN_SERVER_ERROR.code())),
    /// ListOffsets for the largest timestamp ignores deleted records, because a fetch at their
    /// offset would fail.
    DELETED_MAX_TIMESTAMP(
            d ->
                    d.is(ApiKeys.LIST_OFFSETS)
                            && !d.isErrorCode()
                            && d.has("timestamp", -3)
                            && d.has(FetchRequestGenerator.AFTER_DELETION, JsonNode::asBoolean)),
    /// The response to a duplicate batch has the log append time -1, as the protocol specifies for
    /// `CreateTime`.
    DUPLICATE_APPEND_TIME(
            d ->
                    d.path().endsWith("log_append_time_ms")
                            && d.batch().filter(batch -> batch.producerEpoch() >= 0).isPresent()
                            && d.kafka().isNumber()
                            && d.weir().asLong() == -1),
    /// A share group's start offset reflects every confirmed acknowledgement. In Kafka, finished
    /// records can appear to be unfinished.
    SHARE_START_OFFSET(
            d ->
                    d.is(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS)
                            && d.path().endsWith("start_offset")
                            && d.has(ShareGroupRequestGenerator.FINISHED_OFFSET, d.weir().asInt())
                            && d.kafka().asLong() < d.weir().asLong()),
    /// Without a leader hint, the leader's id and epoch are -1. Kafka names node 0, and franz-go
    /// stops reading the partition if there is no such node.
    SHARE_LEADER_HINT(
            d ->
                    (d.is(ApiKeys.SHARE_FETCH) || d.is(ApiKeys.SHARE_ACKNOWLEDGE))
                            && d.path().matches(".*current_leader.leader_(id|epoch)")
                            && d.kafka().asInt() == 0
                            && d.weir().asInt() == -1),
    /// OffsetFetch returns -1 for every negative leader epoch, because all of them mean that there
    /// is no epoch.
    NEGATIVE_LEADER_EPOCH(
            d ->
                    d.path().endsWith("committed_leader_epoch")
                            && d.kafka().asInt() < -1
                            && d.weir().asInt() == -1);

    private final Predicate<ResponseDifference> rule;

    AllowedDifference(Predicate<ResponseDifference> rule) {
        this.rule = rule;
    }

    static Optional<AllowedDifference> find(ResponseDifference difference) {
        return Arrays.stream(values()).filter(each -> each.rule.test(difference)).findFirst();
    }

    String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static boolean isAfterTimeout(ResponseDifference d) {
        if (!d.has(
                TransactionalProducer.CONDITION,
                condition -> condition.asText().equals(TransactionalProducer.TIMED_OUT))) {
            return false;
        }
        if (d.is(ApiKeys.ADD_PARTITIONS_TO_TXN)) {
            return d.request().version() >= 3
                    && d.isError(Errors.PRODUCER_FENCED, Errors.UNKNOWN_PRODUCER_ID);
        }
        if (d.has("committed", JsonNode::asBoolean)) {
            return d.isError(Errors.INVALID_TXN_STATE, Errors.PRODUCER_FENCED);
        }
        return d.is(ApiKeys.END_TXN)
                && (d.isError(Errors.PRODUCER_FENCED, Errors.NONE)
                        || d.isError(Errors.INVALID_PRODUCER_EPOCH, Errors.NONE));
    }

    private static boolean stopsAtStableOffset(ResponseDifference d) {
        var stable = d.request().body().path(TransactionalRecordGenerator.STABLE_OFFSET);
        if (stable.isMissingNode()
                || d.kafkaParent().path("low_watermark").asLong() <= stable.asLong()) {
            return false;
        }
        return d.has("offset", -1)
                ? d.path().endsWith("low_watermark") && d.weir().equals(stable)
                : d.isError(Errors.NONE, Errors.OFFSET_OUT_OF_RANGE);
    }

    private static boolean isOtherDefault(ResponseDifference d) {
        return switch (d.configName()) {
            case "segment.bytes" ->
                    d.kafka().asText().equals("1073741824")
                            && d.weir().asText().equals("268435456");
            case "consumer.heartbeat.interval.ms" ->
                    d.kafka().asText().equals("5000") && d.weir().asText().equals("3000");
            case "share.delivery.count.limit" ->
                    d.kafka().asText().equals("5") && d.weir().asText().equals("2147483647");
            case "errors.deadletterqueue.copy.record.enable" ->
                    d.kafka().asText().equals("false")
                            && d.weir().asText().equals("true")
                            && (d.weirParent().path("config_source").asInt() == 5
                                    || d.weirParent().path("source").asInt() == 5);
            case "consumer.assignment.interval.ms" ->
                    d.path().endsWith("source") && d.kafka().asInt() == 4 && d.weir().asInt() == 5;

            case "log.retention.ms" -> d.kafka().isNull() && d.weir().asText().equals("604800000");
            case "min.insync.replicas" ->
                    d.path().endsWith("source") && d.kafka().asInt() == 3 && d.weir().asInt() == 5;
            default -> false;
        };
    }

    private static boolean isOutOfRange(ResponseDifference d) {
        if (d.setsConfig("compression.gzip.level", "0")) {
            return d.isError(Errors.INVALID_CONFIG, Errors.NONE);
        }
        if (d.setsConfig("max.decompressed.message.bytes", "1000")) {
            return d.weirFails(Errors.INVALID_CONFIG);
        }
        return (d.weirFails(Errors.INVALID_CONFIG) || d.weirFails(Errors.INVALID_REQUEST))
                && d.setsConfig("(log.)?retention.(bytes|ms)", "-2");
    }

    private static boolean isUncleanElection(ResponseDifference d) {
        if (d.is(ApiKeys.ELECT_LEADERS)) {
            return d.has("election_type", 1)
                    && d.has("topic_partitions", JsonNode::isNull)
                    && d.isError(Errors.NONE, Errors.INVALID_REQUEST);
        }
        return d.setsConfig("unclean.leader.election.enable", "true")
                && d.weirFails(Errors.INVALID_CONFIG);
    }

    /// Weir returned at least 64 KiB, measured as JSON, and only later batches are missing.
    private static boolean isShortFetch(ResponseDifference d) {
        var returned = d.weirParent().path("records");
        return d.path().equals("responses.partitions.records")
                && d.weir().isMissingNode()
                && returned.toString().length() >= 64 * 1024
                && returned.valueStream()
                        .allMatch(
                                batch ->
                                        batch.path("last_offset").asLong()
                                                < d.kafka().path("offset").asLong());
    }
}
