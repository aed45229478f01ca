// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Tests Kafka offset and group requests on a single node. The expected responses are those of
/// Apache Kafka 4.3.1.
@Timeout(60)
class KafkaGroupRequestsTest {
    private static final String HEARTBEAT_INTERVAL = "consumer.heartbeat.interval.ms";
    private static final String TOPIC = "orders";
    private static final TopicPartition FIRST = new TopicPartition(TOPIC, 0);

    private static TestNode node;
    private static int port;
    private static Admin admin;
    private static Uuid topicId;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        node = TestCluster.singleNode(directory);
        port = node.node().port();
        admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port));
        topicId =
                admin.createTopics(List.of(new NewTopic(TOPIC, 2, (short) 1))).topicId(TOPIC).get();
        // The first commit creates the offsets topic, and listing waits until all of it is loaded.
        commitAsAdmin(group("first"));
        admin.listGroups().all().get();
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
    }

    private static String group(String name) {
        return "group-" + name;
    }

    private static void commitAsAdmin(String group) throws Exception {
        admin.alterConsumerGroupOffsets(group, Map.of(FIRST, new OffsetAndMetadata(1))).all().get();
    }

    private static <T extends ApiMessage> T call(
            KafkaApi api, int version, ApiMessage request, T empty) {
        try (var client = new RawKafkaClient(port)) {
            return client.call(api, version, request, empty);
        }
    }

    private static OffsetCommitRequestData commitOf(String group, long offset) {
        var partition = new OffsetCommitRequestPartition().setCommittedOffset(offset);
        var topic =
                new OffsetCommitRequestTopic()
                        .setName(TOPIC)
                        .setTopicId(topicId)
                        .setPartitions(List.of(partition));
        return new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
    }

    private static Errors commit(int version, OffsetCommitRequestData request) {
        var response =
                call(KafkaApi.OFFSET_COMMIT, version, request, new OffsetCommitResponseData());
        return Errors.forCode(response.topics().getFirst().partitions().getFirst().errorCode());
    }

    private static long committed(String group) {
        var topic = new OffsetFetchRequestTopic().setName(TOPIC).setPartitionIndexes(List.of(0));
        var request = new OffsetFetchRequestData().setGroupId(group).setTopics(List.of(topic));
        var response = call(KafkaApi.OFFSET_FETCH, 5, request, new OffsetFetchResponseData());
        return response.topics().getFirst().partitions().getFirst().committedOffset();
    }

    private static ConsumerGroupHeartbeatResponseData join(String group, String topic) {
        var request =
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(group)
                        .setMemberId("member")
                        .setRebalanceTimeoutMs(60_000)
                        .setSubscribedTopicNames(List.of(topic))
                        .setTopicPartitions(List.of());
        return call(
                KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                1,
                request,
                new ConsumerGroupHeartbeatResponseData());
    }

    private static Errors leave(String group, String memberId) {
        var request =
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(group)
                        .setMemberId(memberId)
                        .setMemberEpoch(-1);
        return Errors.forCode(
                call(
                                KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                                1,
                                request,
                                new ConsumerGroupHeartbeatResponseData())
                        .errorCode());
    }

    /// A consumer with `group.instance.id` calls `assign()` and commits (KAFKA-14201).
    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8, 9, 10})
    void standaloneConsumerCommitsDespiteItsMemberIdAndInstanceId(int version) {
        var group = group("standalone-" + version);
        var request =
                commitOf(group, 4)
                        .setMemberId("generated")
                        .setGroupInstanceId(version >= 7 ? "one" : null);

        assertThat(commit(version, request)).isEqualTo(Errors.NONE);
        assertThat(committed(group)).isEqualTo(4);
    }

    /// kafkajs resets offsets by joining the group and committing -2 (earliest) or -1 (latest).
    /// Reported in redpanda-data/console 2571.
    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8, 9, 10})
    void negativeOffsetReplacesTheCommittedOne(int version) throws Exception {
        var group = group("negative-" + version);
        commitAsAdmin(group);

        assertThat(commit(version, commitOf(group, -2))).isEqualTo(Errors.NONE);
        assertThat(committed(group)).isEqualTo(-2);
    }

    @Test
    void onlyAMemberCommitsANegativeOffsetWhileTheGroupIsActive() throws Exception {
        var group = group("active");
        commitAsAdmin(group);
        int epoch = join(group, TOPIC).memberEpoch();

        assertThat(commit(10, commitOf(group, -2))).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(committed(group)).isEqualTo(1);

        var request = commitOf(group, -2).setMemberId("member").setGenerationIdOrMemberEpoch(epoch);
        assertThat(commit(10, request)).isEqualTo(Errors.NONE);
        assertThat(committed(group)).isEqualTo(-2);
    }

    @Test
    void memberCommitsAnUnassignedPartitionOnlyWithItsCurrentEpoch() {
        var group = group("unassigned");
        int epoch = join(group, "another-topic").memberEpoch();
        var request = commitOf(group, 3).setMemberId("member");

        assertThat(commit(9, request.setGenerationIdOrMemberEpoch(epoch + 1)))
                .isEqualTo(Errors.STALE_MEMBER_EPOCH);
        assertThat(commit(9, request.setGenerationIdOrMemberEpoch(epoch))).isEqualTo(Errors.NONE);
        assertThat(committed(group)).isEqualTo(3);
    }

    @Test
    void commitWithAGenerationToAnUnknownGroupIsRejected() {
        var request =
                commitOf(group("unknown"), 3).setMemberId("m").setGenerationIdOrMemberEpoch(1);

        assertThat(commit(8, request)).isEqualTo(Errors.ILLEGAL_GENERATION);
        assertThat(commit(9, request)).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
    }

    @Test
    void leaveOfAnUnknownMemberIsRejected() {
        var group = group("leave");
        join(group, TOPIC);

        assertThat(leave(group, "other")).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(leave(group, "member")).isEqualTo(Errors.NONE);
    }

    /// Offsets are deleted in a group whose consumers assign partitions themselves (Redpanda
    /// 26664).
    @Test
    void offsetDeleteReportsUnknownGroupsAndPartitions() throws Exception {
        var group = group("delete");
        var partitions =
                Stream.of(0, 2, -1)
                        .map(new OffsetDeleteRequestPartition()::setPartitionIndex)
                        .map(OffsetDeleteRequestPartition::duplicate)
                        .toList();
        var request = new OffsetDeleteRequestData().setGroupId(group);
        request.topics()
                .add(new OffsetDeleteRequestTopic().setName(TOPIC).setPartitions(partitions));
        assertThat(
                        call(KafkaApi.OFFSET_DELETE, 0, request, new OffsetDeleteResponseData())
                                .errorCode())
                .isEqualTo(Errors.GROUP_ID_NOT_FOUND.code());
        commitAsAdmin(group);

        var results =
                call(KafkaApi.OFFSET_DELETE, 0, request, new OffsetDeleteResponseData())
                        .topics()
                        .find(TOPIC)
                        .partitions();

        assertThat(Stream.of(0, 2, -1).map(each -> Errors.forCode(results.find(each).errorCode())))
                .containsExactly(
                        Errors.NONE,
                        Errors.UNKNOWN_TOPIC_OR_PARTITION,
                        Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(committed(group)).isEqualTo(-1);
    }

    @Test
    void describeReturnsAuthorizedOperationsOnRequest() throws Exception {
        int expected =
                Stream.of(
                                AclOperation.READ,
                                AclOperation.DELETE,
                                AclOperation.DESCRIBE,
                                AclOperation.DESCRIBE_CONFIGS,
                                AclOperation.ALTER_CONFIGS)
                        .mapToInt(operation -> 1 << operation.code())
                        .sum();
        commitAsAdmin(group("simple"));
        join(group("modern"), TOPIC);
        var classic = new DescribeGroupsRequestData().setGroups(List.of(group("simple")));
        var modern = new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group("modern")));

        for (boolean isRequested : new boolean[] {true, false}) {
            var first =
                    call(
                            KafkaApi.DESCRIBE_GROUPS,
                            6,
                            classic.setIncludeAuthorizedOperations(isRequested),
                            new DescribeGroupsResponseData());
            var second =
                    call(
                            KafkaApi.CONSUMER_GROUP_DESCRIBE,
                            1,
                            modern.setIncludeAuthorizedOperations(isRequested),
                            new ConsumerGroupDescribeResponseData());

            assertThat(first.groups().getFirst().authorizedOperations())
                    .isEqualTo(second.groups().getFirst().authorizedOperations())
                    .isEqualTo(isRequested ? expected : Integer.MIN_VALUE);
        }
    }

    @Test
    void groupNamesMayBeLongAndContainTabsAndLineBreaks() throws Exception {
        for (var name : List.of(group("a\tb\nc"), group("x".repeat(900)))) {
            commitAsAdmin(name);

            assertThat(committed(name)).isEqualTo(1);
        }
    }

    @Test
    void emptyGroupIdHasOffsetsButNoMembers() throws Exception {
        commitAsAdmin("");
        assertThat(committed("")).isEqualTo(1);
        node.restart();
        assertThat(admin.listGroups().all().get()).extracting(GroupListing::groupId).contains("");

        assertThat(committed("")).isEqualTo(1);
        assertThat(joinError("", 30_000)).isEqualTo(Errors.INVALID_GROUP_ID);
        admin.deleteConsumerGroups(Set.of("")).all().get();
    }

    @Test
    void sessionTimeoutBelowOneSecondIsRejected() {
        assertThat(joinError(group("short"), 30)).isEqualTo(Errors.INVALID_SESSION_TIMEOUT);
        assertThat(joinError(group("short"), 1_000)).isEqualTo(Errors.MEMBER_ID_REQUIRED);
    }

    private static Errors joinError(String group, int sessionTimeoutMs) {
        var request =
                new JoinGroupRequestData()
                        .setGroupId(group)
                        .setProtocolType("consumer")
                        .setSessionTimeoutMs(sessionTimeoutMs);
        request.protocols()
                .add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("range"));
        return Errors.forCode(
                call(KafkaApi.JOIN_GROUP, 5, request, new JoinGroupResponseData()).errorCode());
    }

    @Test
    void successfulFindCoordinatorHasKafkasMessage() {
        var request = new FindCoordinatorRequestData().setKey(group("first"));

        var response =
                call(KafkaApi.FIND_COORDINATOR, 1, request, new FindCoordinatorResponseData());

        assertThat(response.errorMessage()).isEqualTo("NONE");
    }

    @Test
    void groupNamesThatAreTooLongOrContainEscapesAreRejected() {
        assertThat(commit(9, commitOf("x".repeat(1_025), 1))).isEqualTo(Errors.INVALID_GROUP_ID);
        assertThat(commit(9, commitOf("a\033[2J", 1))).isEqualTo(Errors.INVALID_GROUP_ID);
    }

    /// A group is deleted, and the node restarts (Redpanda 4900).
    @Test
    void emptyGroupsKeepTheirTypeAndDeletedGroupsStayDeletedAcrossARestart() throws Exception {
        join(group("was-consumer"), TOPIC);
        leave(group("was-consumer"), "member");
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers", "127.0.0.1:" + port, "group.id", group("was-classic"));
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            while (consumer.assignment().isEmpty()) {
                consumer.poll(Duration.ofMillis(50));
            }
        }
        commitAsAdmin(group("was-simple"));
        commitAsAdmin(group("was-deleted"));
        admin.deleteConsumerGroups(Set.of(group("was-deleted"))).all().get();

        assertEmptyGroupsAreListed();
        node.restart();
        assertEmptyGroupsAreListed();
    }

    private static void assertEmptyGroupsAreListed() throws Exception {
        assertThat(admin.listGroups().all().get())
                .filteredOn(listed -> listed.groupId().startsWith(group("was-")))
                .containsExactlyInAnyOrder(
                        empty("was-consumer", GroupType.CONSUMER, "consumer"),
                        empty("was-classic", GroupType.CLASSIC, "consumer"),
                        empty("was-simple", GroupType.CLASSIC, ""));
    }

    private static GroupListing empty(String name, GroupType type, String protocolType) {
        return new GroupListing(
                group(name), Optional.of(type), protocolType, Optional.of(GroupState.EMPTY));
    }

    private static void set(ConfigResource group, String key, String value) throws Exception {
        var operation = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(group, List.of(operation))).all().get();
    }

    private static Config configOf(ConfigResource group) throws Exception {
        return admin.describeConfigs(List.of(group)).all().get().get(group);
    }

    @Test
    void groupConfigurationIsDurableListedAndUsedByTheCoordinator() throws Exception {
        var group = new ConfigResource(ConfigResource.Type.GROUP, group("configured"));
        assertThat(configOf(group).entries()).hasSize(21).allMatch(ConfigEntry::isDefault);

        set(group, HEARTBEAT_INTERVAL, "7000");
        node.restart();
        admin.listGroups().all().get();

        assertThat(configOf(group).get(HEARTBEAT_INTERVAL))
                .returns("7000", ConfigEntry::value)
                .returns(ConfigEntry.ConfigType.INT, ConfigEntry::type)
                .returns(ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG, ConfigEntry::source);
        assertThat(admin.listConfigResources().all().get()).contains(group);
        assertThat(join(group.name(), TOPIC).heartbeatIntervalMs()).isEqualTo(7_000);
    }

    @Test
    void alterConfigsReplacesTheWholeGroupConfiguration() throws Exception {
        var group = new ConfigResource(ConfigResource.Type.GROUP, group("replaced"));
        set(group, HEARTBEAT_INTERVAL, "7000");
        var resource =
                new AlterConfigsResource()
                        .setResourceType(group.type().id())
                        .setResourceName(group.name());
        resource.configs()
                .add(new AlterableConfig().setName("share.auto.offset.reset").setValue("earliest"));
        var request = new AlterConfigsRequestData();
        request.resources().add(resource);

        var response = call(KafkaApi.ALTER_CONFIGS, 2, request, new AlterConfigsResponseData());

        assertThat(response.responses().getFirst().errorCode()).isZero();
        assertThat(configOf(group).entries())
                .filteredOn(entry -> !entry.isDefault())
                .extracting(ConfigEntry::name)
                .containsExactly("share.auto.offset.reset");
    }

    @ParameterizedTest
    @CsvSource({
        "unknown,1",
        "retention.ms,1",
        "consumer.session.timeout.ms,x",
        "consumer.session.timeout.ms,0",
        "consumer.heartbeat.interval.ms,45000"
    })
    void invalidGroupConfigurationIsRejected(String key, String value) {
        var group = new ConfigResource(ConfigResource.Type.GROUP, group("invalid"));

        assertThatThrownBy(() -> set(group, key, value))
                .hasCauseInstanceOf(InvalidConfigurationException.class);
    }
}
