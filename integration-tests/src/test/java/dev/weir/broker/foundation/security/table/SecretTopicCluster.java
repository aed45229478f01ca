// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DescribeConfigsRequest;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReassignPartitionsRequest;
import dev.weir.api.v1.ReassignmentServiceGrpc;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.SchemaServiceGrpc;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestTransactionalProducer;
import dev.weir.broker.foundation.security.AclAuthorizer;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.TestAcls;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.transaction.model.TransactionDetails;
import dev.weir.common.security.Acl;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.utils.Utils;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// A three-node cluster for testing authorization. One user is denied access to every topic whose
/// name starts with `secret`. Each node also records the callers whose permissions it checks.
///
/// Node 1 leads all partitions and coordinates the groups. Node 2 is a follower. Node 3 has no
/// replica of the test topics and is a Kafka gateway: it relays the requests of Kafka clients to
/// the other nodes.
///
/// The cluster starts with one secret topic, which has records, a configuration, committed offsets
/// and a reassignment that cannot finish. Two groups subscribe to this topic, one with Kafka's
/// classic protocol and one with the consumer protocol.
final class SecretTopicCluster implements AutoCloseable {

    static final String OPEN = "open";
    static final String SECRET = "secret-1";

    /// Occurs in the name of every denied topic, and in the secret topic's records.
    static final String SECRET_TEXT = "secret";

    /// The address of the restricted user. All other clients are administrators.
    static final InetAddress USER_HOST = InetAddress.ofLiteral("127.0.0.2");

    static final InetAddress ADMIN_HOST = InetAddress.ofLiteral("127.0.0.1");
    static final Principal USER = new Principal.User("anna");
    static final Principal ADMIN = new Principal.User("admin");

    private static final int LONG_TIMEOUT_MS = 300_000;

    /// A caller that the authorizer of a node has seen.
    record Sighting(
            int nodeId, Principal principal, String host, String protocol, boolean isForwarded) {}

    final TestCluster nodes;
    final Set<Sighting> sightings = ConcurrentHashMap.newKeySet();
    final UUID openId;
    final UUID secretId;

    /// Has committed offsets and no members.
    final String idleGroup;

    /// Has a member that uses Kafka's consumer protocol.
    final String activeGroup;

    /// Has a member that uses Kafka's classic protocol.
    final String classicGroup;

    /// A share group with a Kafka member that subscribes to both topics.
    final String activeShareGroup;

    /// A share group whose only member has left.
    final String emptyShareGroup;

    /// Has committed a transaction in both topics, and is coordinated by node 1.
    final String committedTransactionalId;

    /// Has never been used, and is coordinated by node 1.
    final String unusedTransactionalId;

    /// The metadata offset after the set-up.
    final long metadataOffset;

    /// The ACLs of the restricted user, which all nodes apply at once.
    volatile TreeSet<Acl> userAcls = secretDenied();

    private final RawKafkaClient kafka;
    private int nameCount;

    SecretTopicCluster(Path directory) {
        var gateway = Map.of("kafka.advertised.address", "127.0.0.1:" + FreePorts.next());
        nodes =
                TestCluster.builder(directory)
                        .nodes(3)
                        .settings(id -> id == 3 ? gateway : Map.of())
                        .authenticator(SecretTopicCluster::authenticate)
                        .authorizers(this::authorizer)
                        .start();

        openId = createTopic(OPEN);
        secretId = createTopic(SECRET);
        var _ = createTopic("secret-deleted");
        nodes.deleteTopic("secret-deleted");
        // The health report names a topic that has a single replica.
        var _ = createTopic("secret-unreplicated", List.of(1));
        registerSecretSchema();
        append(OPEN, "text");
        append(SECRET, SECRET_TEXT.repeat(50_000));
        // Only now, because a node closes a connection that stays silent after it opens.
        kafka = new RawKafkaClient(nodes.node(1).port(), ADMIN_HOST);
        idleGroup = newGroup();
        activeGroup = newGroup();
        classicGroup = newGroup();
        activeShareGroup = newGroup();
        emptyShareGroup = newGroup();
        shareHeartbeat(emptyShareGroup, 0);
        shareHeartbeat(emptyShareGroup, -1);
        commitOffsets();
        joinActiveGroup();
        joinClassicGroup();
        committedTransactionalId = transactionalIdAtNode1();
        unusedTransactionalId = transactionalIdAtNode1();
        initTransactionalIds();
        startEndlessReassignment();
        var _ = createTopic("last-topic");
        metadataOffset =
                MetadataServiceGrpc.newBlockingStub(nodes.channel(1))
                        .listTopics(ListTopicsRequest.getDefaultInstance())
                        .getMetadataOffset();
    }

    static TreeSet<Acl> everythingAllowed() {
        return TestAcls.acls(
                "anna ALLOW ALL CLUSTER",
                "anna ALLOW ALL TOPIC *",
                "anna ALLOW ALL GROUP *",
                "anna ALLOW ALL TRANSACTIONAL_ID *",
                "anna ALLOW ALL USER *");
    }

    /// `CREATE` on the cluster would allow creating any topic, and so reveal its existence.
    static TreeSet<Acl> secretDenied() {
        var acls = everythingAllowed();
        acls.addAll(TestAcls.acls("anna DENY ALL TOPIC secret*", "anna DENY CREATE CLUSTER"));
        return acls;
    }

    private static Principal authenticate(SocketAddress remote) {
        return ((InetSocketAddress) remote).getAddress().equals(USER_HOST) ? USER : ADMIN;
    }

    private Authorizer authorizer(int nodeId) {
        var byAcls = new AclAuthorizer(() -> userAcls, _ -> false, Runnable::run);
        return (caller, action) -> {
            var principal = caller.principal();
            sightings.add(
                    new Sighting(
                            nodeId,
                            principal,
                            caller.host(),
                            caller.protocol(),
                            caller.isForwarded()));
            return principal.equals(ADMIN) || byAcls.allows(caller, action);
        };
    }

    /// Creates a topic with one partition on nodes 1 and 2, and returns its id.
    UUID createTopic(String name) {
        return createTopic(name, List.of(1, 2));
    }

    private UUID createTopic(String name, List<Integer> replicas) {
        var request =
                CreateTopicRequest.newBuilder().setName(name).putConfigs("segment.ms", "6000000");
        request.addReplicaAssignmentBuilder().addAllNodeIds(replicas);
        var created =
                AdminServiceGrpc.newBlockingStub(nodes.channel(1)).createTopic(request.build());
        nodes.awaitMetadataSync();
        var id = created.getTopic().getId().asReadOnlyByteBuffer();
        return new UUID(id.getLong(), id.getLong());
    }

    /// Returns a name that has not been used.
    String newName() {
        return "name-" + ++nameCount + "-";
    }

    /// Returns the name of an unused group that node 1 coordinates.
    String newGroup() {
        while (true) {
            var name = newName();
            var request = new FindCoordinatorRequestData().setKey(name);
            if (kafka.call(KafkaApi.FIND_COORDINATOR, 3, request, new FindCoordinatorResponseData())
                            .nodeId()
                    == 1) {
                return name;
            }
        }
    }

    /// Registers the first schema, which gets the id 1.
    private void registerSecretSchema() {
        var request = RegisterSchemaRequest.newBuilder().setSubject(SECRET + "-value");
        request.getDefinitionBuilder()
                .setText("{\"type\":\"fixed\",\"name\":\"secret\",\"size\":1}");
        var _ = SchemaServiceGrpc.newBlockingStub(nodes.channel(1)).registerSchema(request.build());
    }

    private static TopicRef ref(String topic) {
        return TopicRef.newBuilder().setName(topic).build();
    }

    private void append(String topic, String value) {
        var request = AppendRequest.newBuilder().setTopic(ref(topic));
        request.getRecordsBuilder().addRecordsBuilder().setValue(ByteString.copyFromUtf8(value));
        for (int i = 0; i < 5; i++) {
            var _ = ProduceServiceGrpc.newBlockingStub(nodes.channel(1)).append(request.build());
        }
    }

    private String transactionalIdAtNode1() {
        var service = TestTransactionalProducer.serviceOf(nodes.node(1));
        return Stream.generate(this::newName)
                .filter(id -> service.findCoordinator(id, RequestContext.ofNode(1)).join() == 1)
                .findFirst()
                .orElseThrow();
    }

    private void initTransactionalIds() {
        var node = RequestContext.ofNode(1);
        var service = TestTransactionalProducer.serviceOf(nodes.node(1));
        var _ = service.init(unusedTransactionalId, 60_000, Optional.empty(), node).join();
        var producer =
                new TestTransactionalProducer(
                        nodes.node(1), nodes.channel(1), committedTransactionalId, node);
        producer.write(OPEN, 0, "text");
        producer.write(SECRET, 0, SECRET_TEXT);
        var _ = producer.end(true);
        TestTransactionalProducer.eventually(
                () ->
                        assertThat(service.describe(committedTransactionalId, node).join().state())
                                .isEqualTo(TransactionDetails.State.COMMITTED));
    }

    private void commitOffsets() {
        for (var group : List.of(idleGroup, activeGroup, classicGroup)) {
            var request = CommitOffsetsRequest.newBuilder().setGroup(group);
            request.addOffsetsBuilder().setTopic(ref(OPEN)).setOffset(1);
            request.addOffsetsBuilder().setTopic(ref(SECRET)).setOffset(1);
            var _ =
                    GroupServiceGrpc.newBlockingStub(nodes.channel(1))
                            .commitOffsets(request.build());
        }
    }

    private void shareHeartbeat(String group, int epoch) {
        var request =
                new ShareGroupHeartbeatRequestData()
                        .setGroupId(group)
                        .setMemberId("member")
                        .setMemberEpoch(epoch)
                        .setSubscribedTopicNames(List.of(OPEN, SECRET));
        var response =
                kafka.call(
                        KafkaApi.SHARE_GROUP_HEARTBEAT,
                        1,
                        request,
                        new ShareGroupHeartbeatResponseData());
        assertThat(response.errorCode()).isZero();
    }

    /// Adds the members of the active consumer group and share group, or renews their sessions.
    void joinActiveGroup() {
        shareHeartbeat(activeShareGroup, 0);
        var request =
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(activeGroup)
                        .setMemberId("member")
                        .setRebalanceTimeoutMs(LONG_TIMEOUT_MS)
                        .setSubscribedTopicNames(List.of(OPEN, SECRET))
                        .setTopicPartitions(List.of());
        var response =
                kafka.call(
                        KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                        1,
                        request,
                        new ConsumerGroupHeartbeatResponseData());
        assertThat(response.errorCode()).isZero();
    }

    /// Returns the first request of a classic member that subscribes to `topics`.
    static JoinGroupRequestData classicJoin(String group, String... topics) {
        var subscription =
                ConsumerProtocol.serializeSubscription(
                        new ConsumerPartitionAssignor.Subscription(List.of(topics)));
        var request =
                new JoinGroupRequestData()
                        .setGroupId(group)
                        .setProtocolType("consumer")
                        .setSessionTimeoutMs(LONG_TIMEOUT_MS)
                        .setRebalanceTimeoutMs(LONG_TIMEOUT_MS);
        request.protocols()
                .add(
                        new JoinGroupRequestProtocol()
                                .setName("range")
                                .setMetadata(Utils.toArray(subscription)));
        return request;
    }

    private void joinClassicGroup() {
        var joined =
                kafka.call(
                        KafkaApi.JOIN_GROUP,
                        3,
                        classicJoin(classicGroup, OPEN, SECRET),
                        new JoinGroupResponseData());
        var assignment =
                new ConsumerPartitionAssignor.Assignment(
                        List.of(new TopicPartition(OPEN, 0), new TopicPartition(SECRET, 0)));
        var request =
                new SyncGroupRequestData()
                        .setGroupId(classicGroup)
                        .setMemberId(joined.memberId())
                        .setGenerationId(joined.generationId())
                        .setAssignments(
                                List.of(
                                        new SyncGroupRequestAssignment()
                                                .setMemberId(joined.memberId())
                                                .setAssignment(
                                                        Utils.toArray(
                                                                ConsumerProtocol
                                                                        .serializeAssignment(
                                                                                assignment)))));
        assertThat(
                        kafka.call(KafkaApi.SYNC_GROUP, 3, request, new SyncGroupResponseData())
                                .errorCode())
                .isZero();
    }

    private void startEndlessReassignment() {
        var throttle =
                AlterConfigsRequest.newBuilder().putSet("replica.catchup.bytes.per.second", "1024");
        throttle.getScopeBuilder().setCluster(true);
        var _ = AdminServiceGrpc.newBlockingStub(nodes.channel(1)).alterConfigs(throttle.build());
        nodes.awaitMetadataSync();
        var request = ReassignPartitionsRequest.newBuilder();
        request.addPartitionsBuilder().setTopic(ref(SECRET)).addAllTargetReplicas(List.of(1, 3));
        var _ =
                ReassignmentServiceGrpc.newBlockingStub(nodes.channel(1))
                        .reassignPartitions(request.build());
    }

    /// Returns the state of the secret topic that the restricted user must not be able to change.
    List<Object> secretState() {
        var channel = nodes.channel(1);
        var topic =
                MetadataServiceGrpc.newBlockingStub(channel)
                        .describeTopic(
                                DescribeTopicRequest.newBuilder().setTopic(ref(SECRET)).build());
        var configs = DescribeConfigsRequest.newBuilder();
        configs.getScopeBuilder().setTopic(SECRET);
        var latest = ListOffsetsRequest.newBuilder().setTopic(ref(SECRET));
        latest.getPositionBuilder().setLatest(true);
        var offsets = FetchServiceGrpc.newBlockingStub(channel).listOffsets(latest.build());
        var request =
                new OffsetFetchRequestData()
                        .setGroupId(idleGroup)
                        .setTopics(
                                List.of(
                                        new OffsetFetchRequestTopic()
                                                .setName(SECRET)
                                                .setPartitionIndexes(List.of(0))));
        return List.of(
                topic.getTopic().getPartitionsCount(),
                AdminServiceGrpc.newBlockingStub(channel)
                        .describeConfigs(configs.build())
                        .getConfigsList(),
                offsets.getLogStartOffset(),
                offsets.getHighWatermark(),
                kafka.call(KafkaApi.OFFSET_FETCH, 7, request, new OffsetFetchResponseData()));
    }

    @Override
    public void close() {
        kafka.close();
        nodes.close();
    }
}
