// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.broker.api.TestApiClient.sequenced;
import static dev.weir.broker.api.TestApiClient.topic;
import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.GroupListing;
import dev.weir.api.v1.InitProducerRequest;
import dev.weir.api.v1.ListConnectionsRequest;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ResourceUsage;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.WhoAmIRequest;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.foundation.security.TestAcls;
import dev.weir.broker.foundation.security.tls.TlsPeer;
import dev.weir.broker.kafka.RecordRequestFactory;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.ClientException;
import dev.weir.it.GreedyTenant.Load;
import dev.weir.it.StateLoads.ProducerIds;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests that clients with no credentials, no permissions or narrow permissions cannot stop the
/// nodes of a secure cluster, block another user or gain a permission. Each test uses one kind of
/// attack, and [TenantIsolationIT] combines the attacks.
@Tag("hostile-clients")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HostileClientsIT {

    private static final int MAX_CONNECTIONS = 60;
    private static final InitProducerRequest NEW_ID = InitProducerRequest.getDefaultInstance();

    private final List<AutoCloseable> opened = new ArrayList<>();
    private Path directory;
    private SecureProcessCluster cluster;
    private BystanderWorkload bystander;
    private int users;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        cluster = new SecureProcessCluster(directory, "max.connections=" + MAX_CONNECTIONS);
        cluster.grantOwnPrefix("mallory");
        cluster.createTopic("mallory-own", 1);
        BystanderWorkload.prepare(cluster);
        bystander = new BystanderWorkload(cluster);
        bystander.runOnce();
    }

    @AfterEach
    void assertAllNodesRun() throws Exception {
        for (var each : opened) {
            each.close();
        }
        opened.clear();
        for (var node : cluster.nodes()) {
            assertThat(node.isAlive()).as("node %d: %s", node.id(), node.logTail()).isTrue();
            assertThat(node.logText().lines()).noneMatch(line -> line.contains("MemoryError"));
        }
    }

    @AfterAll
    void stop() {
        try (var _ = cluster) {
            bystander.close();
        }
    }

    static Stream<Arguments> largeCallsOfStandardServices() {
        var name = "a".repeat(4_000_000);
        var health = HealthCheckRequest.newBuilder().setService(name).build();
        var symbol = ServerReflectionRequest.newBuilder().setFileContainingSymbol(name).build();
        var reflection = ServerReflectionGrpc.getServerReflectionInfoMethod();
        return Stream.of(
                argumentSet("Watch", false, HealthGrpc.getWatchMethod(), health, 70),
                argumentSet("Check", false, HealthGrpc.getCheckMethod(), health, 5),
                argumentSet("reflection", false, reflection, symbol, 5),
                argumentSet("Watch after a login", true, HealthGrpc.getWatchMethod(), health, 5));
    }

    /// 70 names are more than the heap can hold.
    @ParameterizedTest
    @MethodSource("largeCallsOfStandardServices")
    <Q, A> void refusesCompressedLargeCalls(
            boolean hasLogin, MethodDescriptor<Q, A> method, Q request, int calls)
            throws Exception {
        var client = client(1, hasLogin);
        var gzip = CallOptions.DEFAULT.withCompression("gzip");

        for (int i = 0; i < calls; i++) {
            var call = client.call(method, gzip, List.of(request), 1);
            assertThatThrownBy(call::await).hasCauseInstanceOf(StatusRuntimeException.class);
        }

        bystander.writeAndRead();
    }

    @Test
    void refusesAnIncompleteHealthMessageWithoutALogin() throws Exception {
        var grpc = new RawGrpcConnection(client(1, false).connect("h2").socket());

        try {
            assertThat(grpc.startMessage(HealthGrpc.getWatchMethod(), 4_000_000, 3_000_000))
                    .isFalse();
        } catch (IOException e) {
            assertThat(GreedyTenant.outcome(e)).isEqualTo(GreedyTenant.CLOSED);
        }

        bystander.writeAndRead();
    }

    @Test
    void refusesALargeKafkaRequestWithoutALogin() throws Exception {
        var socket = client(1, false).connect().socket();
        var request = TrafficLoads.requestStart(KafkaApi.METADATA, 8_000_000, 8_000_000);

        var thrown = catchThrowable(() -> socket.getOutputStream().write(request));

        assertThat(thrown).isInstanceOf(IOException.class);
        bystander.writeAndRead();
    }

    static Stream<Arguments> requestsWithExpensiveKeys() {
        var equal = Collections.nCopies(6_700, "");
        var produce = request(KafkaApi.PRODUCE, 9, "000001000003e8", equal, "0100", "00");
        var createTopics =
                request(
                        KafkaApi.CREATE_TOPICS,
                        5,
                        "",
                        collidingNames(),
                        "000000010001010100",
                        "000003e80100");
        var addPartitions =
                request(
                        KafkaApi.ADD_PARTITIONS_TO_TXN,
                        3,
                        "0278" + "00".repeat(10),
                        equal,
                        "0100",
                        "00");
        return Stream.of(
                argumentSet("equal names in Produce", false, produce),
                argumentSet("equal names in Produce, after a login", true, produce),
                argumentSet("colliding names in CreateTopics", false, createTopics),
                argumentSet("colliding names in CreateTopics, after a login", true, createTopics),
                argumentSet("equal names in AddPartitionsToTxn", true, addPartitions));
    }

    /// A node whose work grew faster than the request would need minutes, and the read would time
    /// out.
    @ParameterizedTest
    @MethodSource("requestsWithExpensiveKeys")
    void completesKafkaRequestsWithExpensiveKeys(boolean hasLogin, byte[] request)
            throws Exception {
        long term = cluster.controllerTerm();

        for (var node : cluster.nodes()) {
            assertThat(responseSize(client(node.id(), hasLogin), request).isPresent())
                    .as("has a response")
                    .isEqualTo(hasLogin);
        }

        bystander.writeAndRead();
        assertThat(cluster.controllerTerm()).isEqualTo(term);
    }

    @Test
    void completesGrpcRequestsWithCollidingKeys() throws Exception {
        var request = CreateTopicRequest.newBuilder().setName("mallory-colliding");
        collidingNames().forEach(name -> request.putConfigs(name, ""));
        var method = AdminServiceGrpc.getCreateTopicMethod();
        var client = open(new RawClient(cluster.node(1), cluster.profile("mallory")));

        assertThatThrownBy(() -> client.callOnce(method, request.build()))
                .hasCauseInstanceOf(StatusRuntimeException.class);

        bystander.writeAndRead();
    }

    @Test
    void doesNotAmplifyARequestWithoutALogin() throws Exception {
        var keys = Collections.nCopies(20_000, "");
        var request = request(KafkaApi.FIND_COORDINATOR, 4, "00", keys, "", "00");

        assertThat(responseSize(client(1, false), request).orElse(0)).isLessThan(request.length);
    }

    static Stream<Named<Load>> unfinishedRequests() {
        return Stream.of(
                        TrafficLoads.announcedKafkaRequests(KafkaApi.PRODUCE, 30 << 20),
                        TrafficLoads.announcedKafkaRequests(KafkaApi.METADATA, 8 << 20),
                        TrafficLoads.announcedGrpcMessages(ProduceServiceGrpc.getProduceMethod()),
                        TrafficLoads.partialKafkaRequests(KafkaApi.PRODUCE),
                        TrafficLoads.partialGrpcMessages(ProduceServiceGrpc.getAppendMethod()))
                .map(load -> named(load.name(), load));
    }

    @ParameterizedTest
    @MethodSource("unfinishedRequests")
    void unfinishedRequestsOfAUserWithoutAclsDoNotStopWrites(Load load) throws Exception {
        var user = "nobody-" + ++users;
        var connections = ListConnectionsRequest.newBuilder().setUser(user).build();
        exhaust(user, load);
        awaitCluster("the connections of " + user)
                .until(
                        () ->
                                cluster.admin().admin().listConnections(connections).getMatches()
                                        >= load.workers() * cluster.nodes().size());

        bystander.writeAndRead();
    }

    @Test
    void userThatFillsTheGroupsIsRefusedAloneAndHealthNamesIt() throws Exception {
        fillState(
                "consumer-groups",
                loads -> List.of(loads.kafkaGroups()),
                user ->
                        awaitCluster("health names " + user)
                                .pollInterval(Duration.ofMillis(500))
                                .until(() -> !cluster.healthFindingsAbout(user).isEmpty()));
    }

    static Stream<Arguments> otherState() {
        return Stream.of(
                stateCase("groups over gRPC", "consumer-groups", StateLoads::grpcGroups),
                stateCase("fetch sessions", "fetch-sessions", StateLoads::fetchSessions),
                stateCase("subscriptions", "subscriptions", StateLoads::subscriptions));
    }

    @ParameterizedTest
    @MethodSource("otherState")
    void userThatFillsOtherStateIsRefusedAlone(String resource, Function<StateLoads, Load> load)
            throws Exception {
        fillState(resource, loads -> List.of(load.apply(loads)), _ -> {});
    }

    /// The subscriptions wait on the same replicas as the other user's reads.
    @Test
    void subscriptionsToASharedTopicDoNotStopItsOtherReaders() throws Exception {
        cluster.createAcls("watcher ALLOW READ TOPIC alice*");
        var loads =
                Stream.of(BystanderWorkload.KAFKA_TOPIC, BystanderWorkload.WEIR_TOPIC)
                        .map(cluster.admin().admin()::describeTopic)
                        .map(each -> new StateLoads(each.getTopic()).subscriptions())
                        .toArray(Load[]::new);
        exhaust("watcher", loads);

        bystander.writeAndRead();
        try (var newClients = new BystanderWorkload(cluster)) {
            newClients.writeAndRead();
        }
    }

    /// The limit has space for about 500,000 entries, so the four loads fill it together. Each of
    /// them must be refused.
    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void producerStateOfOneWriterIsBounded() throws Exception {
        fillState(
                "producer-state",
                loads ->
                        List.of(
                                loads.kafkaProducers(ProducerIds.INVENTED),
                                loads.kafkaProducers(ProducerIds.ASSIGNED),
                                loads.grpcProducers(ProducerIds.INVENTED),
                                loads.grpcProducers(ProducerIds.ASSIGNED)),
                _ -> {});
    }

    /// A connection without credentials that makes no progress.
    enum IdlePeer {
        HTTP_2,
        KAFKA,
        HTTP_1,
        NO_HANDSHAKE
    }

    @ParameterizedTest
    @EnumSource
    void connectionsWithoutCredentialsDoNotLockOutUsers(IdlePeer peer) throws Exception {
        var client = client(1, false);
        for (int i = 0; i < MAX_CONNECTIONS + 10; i++) {
            var _ = connect(client, peer);
        }

        assertAdministratorConnects();
        try (var newClients = new BystanderWorkload(cluster)) {
            newClients.writeAndRead();
        }
    }

    @Test
    void connectionsOfAUserDoNotLockOutOthers() throws Exception {
        exhaust("crowd", TrafficLoads.kafkaConnections(), TrafficLoads.grpcConnections());

        assertAdministratorConnects();
        bystander.runOnce();
    }

    @Test
    void closesConnectionsThatDoNotLogIn() throws Exception {
        var client = client(1, false);
        var waits = new ArrayList<Callable<Void>>();
        for (var peer : IdlePeer.values()) {
            waits.add(connect(client, peer));
        }

        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var closed : executor.invokeAll(waits)) {
                closed.get();
            }
        }
    }

    /// A request with which a user claims the id of another user's producer.
    enum Claim {
        INIT_PRODUCER,
        KAFKA_INIT_PRODUCER_ID,
        KAFKA_INIT_WITH_TRANSACTIONAL_ID,
        APPEND_WITH_NEXT_EPOCH,
        KAFKA_PRODUCE_WITH_NEXT_EPOCH
    }

    @ParameterizedTest
    @EnumSource
    void userCannotFenceTheProducerOfAnother(Claim claim) throws Exception {
        var topic = topic(BystanderWorkload.TRANSACTION_TOPIC);
        var aliceClient = open(new RawClient(cluster.node(1), cluster.profile("alice")));
        var alice = new TestApiClient(aliceClient.channel());
        long id = alice.produce().initProducer(NEW_ID).getProducerId();
        long offset = alice.append(topic, sequenced(id, 0, 0, "a")).getBaseOffset();

        for (var node : cluster.nodes()) {
            claim(claim, open(new RawClient(node, cluster.profile("mallory"))), id);
        }

        assertThat(alice.append(topic, sequenced(id, 0, 1, "b")).getBaseOffset())
                .isEqualTo(offset + 1);
        var next = alice.produce().initProducer(nextEpoch(id));
        assertThat(next.getProducerId()).isEqualTo(id);
        assertThat(next.getProducerEpoch()).isOne();
    }

    private static void claim(Claim claim, RawClient mallory, long id) throws IOException {
        var grpc = new TestApiClient(mallory.channel());
        var forged = sequenced(id, 1, 0, "forged");
        switch (claim) {
            case INIT_PRODUCER ->
                    assertThat(grpc.produce().initProducer(nextEpoch(id)).getProducerId())
                            .isNotEqualTo(id);
            case KAFKA_INIT_PRODUCER_ID, KAFKA_INIT_WITH_TRANSACTIONAL_ID -> {
                var request =
                        new InitProducerIdRequestData()
                                .setTransactionalId(
                                        claim == Claim.KAFKA_INIT_PRODUCER_ID ? null : "mallory")
                                .setTransactionTimeoutMs(60_000)
                                .setProducerId(id)
                                .setProducerEpoch((short) 0);
                var empty = new InitProducerIdResponseData();
                var kafka = mallory.connect().kafka();
                assertThat(kafka.call(KafkaApi.INIT_PRODUCER_ID, 4, request, empty).producerId())
                        .isNotEqualTo(id);
            }
            case APPEND_WITH_NEXT_EPOCH -> {
                // Only the effect on the other producer matters, not whether the write is stored.
                var _ = catchThrowable(() -> grpc.append(topic("mallory-own"), forged));
            }
            case KAFKA_PRODUCE_WITH_NEXT_EPOCH -> {
                var request = RecordRequestFactory.produce(-1, "mallory-own", 0, forged);
                var kafka = mallory.connect().kafka();
                var _ = kafka.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData());
            }
        }
    }

    @Test
    void authorOfAnAclForADistinguishedNameIsWarned() throws Exception {
        var subject = "CN=bob,O=Weir";
        var certificate =
                TestCertificates.builder().subject(subject).addExtendedKeyUsageClientAuth();
        var bob = cluster.authority().issue(directory.resolve("bob"), certificate);
        assertThat(cluster.run(bob, "user whoami").outText()).isEqualTo("bob\n");

        try (var kafka = Admin.create(cluster.kafkaConfig(cluster.adminProfile()))) {
            var acl = List.of(TestAcls.binding(subject + " DENY ALL TOPIC *"));
            assertThatThrownBy(() -> kafka.createAcls(acl).all().get())
                    .hasCauseInstanceOf(InvalidRequestException.class);
        }
        assertThat(admin("acl deny " + subject + " --read payments").err())
                .contains("may have no effect", "ssl.principal.mapping.rules");
    }

    @Test
    void operatorGainsNoPermissionAndCannotStopTheAuditLog() {
        var ops = cluster.profile("ops");
        admin("acl grant ops --role operator");
        awaitCluster("the role applies")
                .until(() -> cluster.run(ops, "cluster usage").exitCode() == 0);

        assertRefused(ops, "acl grant ops --operation all --topic __weir_audit", "not authorized");
        assertRefused(ops, "cluster audit", "not authorized");
        assertRefused(
                ops, "topic alter __weir_audit --config max.message.bytes=0", "not authorized");
    }

    @Test
    void healthReportsAStoppedAuditLog() {
        admin("topic alter __weir_audit --config max.message.bytes=0");
        try (var denied = cluster.connect(cluster.profile("denied"))) {
            awaitCluster("health reports the audit log")
                    .pollInterval(Duration.ofMillis(500))
                    .untilAsserted(
                            () -> {
                                assertThatThrownBy(() -> denied.admin().deleteTopic("payments"))
                                        .isInstanceOf(ClientException.class);
                                assertThat(cluster.healthFindings())
                                        .anyMatch(each -> each.contains("AUDIT_LOG_FAILING"));
                            });
        } finally {
            admin("topic alter __weir_audit --remove-config max.message.bytes");
        }
    }

    @Test
    void historyDistinguishesAUserFromTheSuperUserWithItsName() throws Exception {
        cluster.grantOwnPrefix("admin");
        cluster.createTopic("admin-by-super-user", 1);
        cluster.run(cluster.profile("admin"), "topic create admin-by-user").assertSucceeded();

        awaitCluster("the history has both changes")
                .untilAsserted(
                        () -> {
                            assertThat(admin("cluster history admin-by-super-user").outText())
                                    .contains("Super user admin");
                            assertThat(admin("cluster history admin-by-user").outText())
                                    .contains("admin created topic")
                                    .doesNotContain("Super user");
                        });
    }

    @Test
    void userCannotHaveTheNameOfANode() throws IOException {
        var password = Files.writeString(directory.resolve("node-password"), "secret");

        assertRefused(
                cluster.adminProfile(),
                "user create node-1 --password-file " + password,
                "reserved");
    }

    @Test
    void ownerOfAllTopicsCannotMakeCommittedOffsetsExpire() throws Exception {
        cluster.createAcls("owner ALLOW ALL TOPIC *");
        cluster.createTopic("owner-topic", 1);

        var result =
                cluster.run(
                        cluster.profile("owner"),
                        "topic alter __consumer_offsets --config cleanup.policy=delete --config"
                                + " retention.ms=1 --yes");

        assertThat(result.assertFailedWithOneLine()).contains("__consumer_offsets");
    }

    @Test
    void userChangesItsOwnPassword() throws IOException {
        var pat = cluster.authority().trustOnly(directory.resolve("pat"));
        Files.writeString(pat.resolve("client.properties"), "user=pat\npassword.file=password\n");
        var current = Files.writeString(pat.resolve("password"), "one");
        var next = Files.writeString(pat.resolve("next"), "two");
        admin("user create pat --password-file " + current);
        awaitCluster("pat logs in").until(() -> cluster.run(pat, "user whoami").exitCode() == 0);

        var line = "user set-password pat --password-file %s --current-password-file %s";
        cluster.run(pat, line.formatted(next, current)).assertSucceeded();

        Files.writeString(current, "two");
        awaitCluster("pat logs in").until(() -> cluster.run(pat, "user whoami").exitCode() == 0);
    }

    @Test
    void firstStartIsNotReportedAsAFailure() {
        for (var node : cluster.nodes()) {
            assertThat(node.logText()).doesNotContain("cannot finish starting");
        }
    }

    private static Arguments stateCase(
            String name, String resource, Function<StateLoads, Load> load) {
        return argumentSet(name, resource, load);
    }

    /// Lets a new user fill a resource, checks that the bystander can still use it, and deletes the
    /// user's topic and groups.
    private void fillState(
            String resource, Function<StateLoads, List<Load>> loads, Consumer<String> check)
            throws Exception {
        var user = "tenant" + ++users + "x";
        var admin = cluster.admin().admin();
        cluster.grantOwnPrefix(user);
        cluster.createTopic(user, StateLoads.PARTITIONS);
        var selected = loads.apply(new StateLoads(admin.describeTopic(user).getTopic()));
        try (var _ = exhaust(user, selected.toArray(Load[]::new))) {
            awaitCluster("a quarter of " + resource + " is in use on every node")
                    .pollInterval(Duration.ofMillis(250))
                    .untilAsserted(
                            () ->
                                    assertThat(usage(resource))
                                            .hasSameSizeAs(cluster.nodes())
                                            .allMatch(
                                                    each ->
                                                            4 * each.getUsedBytes()
                                                                    >= each.getLimitBytes()));

            bystander.runOnce();

            assertThat(usage(resource))
                    .allMatch(each -> each.getUsedBytes() <= each.getLimitBytes());
            check.accept(user);
        } finally {
            var groups = admin.listGroups().getGroupsList().stream().map(GroupListing::getGroup);
            try (var kafka = Admin.create(cluster.kafkaConfig(cluster.adminProfile()))) {
                var own = groups.filter(each -> each.startsWith(user)).toList();
                kafka.deleteConsumerGroups(own).all().get();
            }
            admin.deleteTopic(user);
        }
    }

    private List<ResourceUsage> usage(String resource) {
        return cluster.usage().stream()
                .filter(each -> each.getResource().equals(resource))
                .toList();
    }

    /// Starts loads, and waits until the nodes have refused or delayed each of them.
    private GreedyTenant exhaust(String user, Load... loads) {
        var tenant = open(new GreedyTenant(cluster, user));
        tenant.start(List.of(loads));
        awaitCluster(user + " is refused or delayed")
                .pollInterval(Duration.ofMillis(100))
                .atMost(Duration.ofMinutes(5))
                .untilAsserted(
                        () ->
                                assertThat(tenant.unlimitedLoads())
                                        .as(tenant::describeOutcomes)
                                        .isEmpty());
        return tenant;
    }

    /// Connects, and returns a task that waits until the node closes the connection.
    private Callable<Void> connect(RawClient client, IdlePeer peer) throws IOException {
        return switch (peer) {
            case HTTP_2 -> {
                var grpc = new RawGrpcConnection(client.connect("h2").socket());
                yield () -> {
                    grpc.awaitClose();
                    return null;
                };
            }
            case KAFKA -> {
                var connection = client.connect();
                var request = new ApiVersionsRequestData();
                var empty = new ApiVersionsResponseData();
                var _ = connection.kafka().call(KafkaApi.API_VERSIONS, 0, request, empty);
                yield readToEnd(connection.socket());
            }
            case HTTP_1 -> {
                var socket = client.connect("http/1.1").socket();
                socket.getOutputStream().write("GET / HTTP/1.1\r\nHost: ".getBytes(US_ASCII));
                yield readToEnd(socket);
            }
            case NO_HANDSHAKE ->
                    readToEnd(open(new Socket(cluster.node(1).host(), cluster.node(1).port())));
        };
    }

    private static Callable<Void> readToEnd(Socket socket) {
        return () -> {
            socket.setSoTimeout(60_000);
            var _ = TlsPeer.readToEnd(socket);
            return null;
        };
    }

    /// Makes a single attempt, because a client that retries would outlast the other connections.
    private void assertAdministratorConnects() {
        try (var admin = new RawClient(cluster.node(1), cluster.adminProfile())) {
            var method = SecurityServiceGrpc.getWhoAmIMethod();
            assertThat(admin.callOnce(method, WhoAmIRequest.getDefaultInstance()).getSuperUser())
                    .isTrue();
        }
    }

    /// Returns a client without credentials, or of a user without ACLs.
    private RawClient client(int node, boolean hasLogin) {
        var profile = hasLogin ? cluster.profile("nobody") : cluster.anonymousProfile();
        return open(new RawClient(cluster.node(node), profile));
    }

    /// Closes a resource after the test.
    private <T extends AutoCloseable> T open(T resource) {
        opened.add(resource);
        return resource;
    }

    private CliRunner.Result admin(String line) {
        return cluster.run(cluster.adminProfile(), line).assertSucceeded();
    }

    private void assertRefused(Path profile, String line, String cause) {
        assertThat(cluster.run(profile, line).assertFailedWithOneLine()).contains(cause);
    }

    private static InitProducerRequest nextEpoch(long producerId) {
        return NEW_ID.toBuilder().setProducerId(producerId).setProducerEpoch(0).build();
    }

    /// Returns the size of a Kafka response, or nothing if the node closes the connection.
    private static OptionalInt responseSize(RawClient client, byte[] request) throws IOException {
        try (var connection = client.connect()) {
            connection.socket().getOutputStream().write(request);
            return OptionalInt.of(
                    new DataInputStream(connection.socket().getInputStream()).readInt());
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException _) {
            return OptionalInt.empty();
        }
    }

    /// Returns 16,384 names with the same hash code.
    private static List<String> collidingNames() {
        return IntStream.range(1 << 14, 1 << 15)
                .mapToObj(i -> Integer.toBinaryString(i).replace("0", "Aa").replace("1", "BB"))
                .toList();
    }

    /// Returns the frame of a request in a flexible version that has one list, whose entries start
    /// with a name. The other fields are hexadecimal.
    private static byte[] request(
            KafkaApi api,
            int version,
            String beforeList,
            List<String> names,
            String afterName,
            String afterList) {
        var hex = HexFormat.of();
        var frame = ByteBuffer.allocate(1 << 20).putInt(0);
        frame.putShort(api.key()).putShort((short) version).putInt(0);
        // A null client id, and no tagged fields.
        frame.putShort((short) -1).put((byte) 0).put(hex.parseHex(beforeList));
        ByteUtils.writeUnsignedVarint(names.size() + 1, frame);
        for (var name : names) {
            ByteUtils.writeUnsignedVarint(name.length() + 1, frame);
            frame.put(name.getBytes(US_ASCII)).put(hex.parseHex(afterName));
        }
        frame.put(hex.parseHex(afterList));
        return Arrays.copyOf(frame.putInt(0, frame.position() - 4).array(), frame.position());
    }
}
