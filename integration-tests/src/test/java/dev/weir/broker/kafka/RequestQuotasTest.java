// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AlterQuotasRequest;
import dev.weir.api.v1.AlterTopicRequest;
import dev.weir.api.v1.DeleteTopicRequest;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.WhoAmIRequest;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.cli.CliRunResult;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests the client quotas `request_percentage`, `controller_mutation_rate` and
/// `connection_creation_rate`, over both the Kafka protocol and gRPC.
@Timeout(60)
class RequestQuotasTest {

    private static final Duration MIN_DELAY = Duration.ofMillis(800);
    private static final String RAW = "--client-id raw";

    @TempDir private static Path directory;
    private static TestNode node;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static String weir(String line) {
        return CliRunResult.of(line + " --bootstrap " + node.address()).succeeded();
    }

    private static RawKafkaClient raw() {
        return new RawKafkaClient(node.node().port());
    }

    private static MetadataResponseData metadata(RawKafkaClient client) {
        return client.call(
                KafkaApi.METADATA, 12, new MetadataRequestData(), new MetadataResponseData());
    }

    private static CreateTopicsRequestData creation(int partitions, String... names) {
        var request = new CreateTopicsRequestData().setTimeoutMs(30_000);
        for (var name : names) {
            request.topics()
                    .add(
                            new CreatableTopic()
                                    .setName(name)
                                    .setNumPartitions(partitions)
                                    .setReplicationFactor((short) 1));
        }
        return request;
    }

    private static List<Errors> errors(CreateTopicsResponseData response) {
        return response.topics().stream().map(topic -> Errors.forCode(topic.errorCode())).toList();
    }

    private static CreateTopicsResponseData create(
            RawKafkaClient client, int version, CreateTopicsRequestData request) {
        return client.call(
                KafkaApi.CREATE_TOPICS, version, request, new CreateTopicsResponseData());
    }

    @Test
    void mutationRateRejectsChangesOfBothProtocolsButNotValidation() {
        weir("quota set --user anonymous --controller-mutation-rate 0.001");
        try (var client = raw()) {
            var first = create(client, 7, creation(2, "first"));

            assertThat(errors(first)).containsExactly(Errors.NONE);
            assertThat(first.throttleTimeMs()).isPositive();
            assertThat(errors(create(client, 7, creation(1, "first", "second"))))
                    .containsExactly(Errors.TOPIC_ALREADY_EXISTS, Errors.THROTTLING_QUOTA_EXCEEDED);
            assertThat(errors(create(client, 7, creation(1, "second").setValidateOnly(true))))
                    .containsExactly(Errors.NONE);
            var grpc = AdminServiceGrpc.newBlockingStub(node.channel());
            var topic = TestApiClient.topic("first");
            var growth = AlterTopicRequest.newBuilder().setTopic(topic).setPartitions(3).build();
            var deletion = DeleteTopicRequest.newBuilder().setTopic(topic).build();
            assertThatThrownBy(() -> grpc.alterTopic(growth))
                    .hasMessageContaining("controller_mutation_rate");
            assertThatThrownBy(() -> grpc.deleteTopic(deletion))
                    .hasMessageContaining("controller_mutation_rate");
        } finally {
            weir("quota delete --user anonymous");
        }
    }

    @Test
    @Tag("long")
    void oldRequestVersionWaitsForMutationRateInsteadOfFailing() {
        weir("quota set " + RAW + " --controller-mutation-rate 0.001");
        try (var client = raw();
                var next = raw()) {
            assertThat(errors(create(client, 4, creation(1, "old-1", "old-2"))))
                    .containsExactly(Errors.NONE, Errors.NONE);
            next.send(KafkaApi.CREATE_TOPICS, 4, creation(1, "old-3"));
            assertThat(weir("topic list")).doesNotContain("old-3");

            weir("quota delete " + RAW);

            var delayed = next.receive();
            assertThat(
                            errors(
                                    delayed.as(
                                            new CreateTopicsResponseData(),
                                            KafkaApi.CREATE_TOPICS,
                                            4)))
                    .containsExactly(Errors.NONE);
        }
    }

    @Test
    @Tag("long")
    void requestPercentageDelaysKafkaRequestsOfOneClient() {
        weir("quota set " + RAW + " --request-percentage 0.000001");
        try (var client = raw()) {
            metadata(client);
            long startNs = System.nanoTime();

            var throttled = metadata(client);

            assertThat(Duration.ofNanos(System.nanoTime() - startNs)).isGreaterThan(MIN_DELAY);
            assertThat(throttled.throttleTimeMs()).isEqualTo(1_000);
            weir("quota delete " + RAW + " --request-percentage");
            assertThat(metadata(client).throttleTimeMs()).isZero();
        }
    }

    @Test
    @Tag("long")
    void requestPercentageDelaysGrpcCalls() {
        var security = SecurityServiceGrpc.newBlockingStub(node.channel());
        var change =
                QuotaAlteration.newBuilder()
                        .setEntity(QuotaEntity.newBuilder().setDefaultUser(true));
        weir("quota set --default-user --request-percentage 0.000001");
        var _ = security.whoAmI(WhoAmIRequest.getDefaultInstance());
        long startNs = System.nanoTime();

        var _ =
                security.alterQuotas(
                        AlterQuotasRequest.newBuilder()
                                .addChanges(change.addRemove("request_percentage"))
                                .build());

        assertThat(Duration.ofNanos(System.nanoTime() - startNs)).isGreaterThan(MIN_DELAY);
    }

    @Test
    @Tag("long")
    void requestPercentageAppliesToAnOpenStream() throws Exception {
        weir("topic create stream");
        var record = ProducerRecord.ofUtf8("stream", "value");
        try (var client = WeirClient.connect(ConnectionConfig.of(node.address()));
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(record).get();
            weir("quota set --default-user --request-percentage 0.000001");
            long startNs = System.nanoTime();

            // The stream had already requested its next message.
            for (int i = 0; i < 3; i++) {
                producer.send(record).get();
            }

            assertThat(Duration.ofNanos(System.nanoTime() - startNs)).isGreaterThan(MIN_DELAY);
            var removal =
                    QuotaAlteration.newBuilder()
                            .setEntity(QuotaEntity.newBuilder().setDefaultUser(true))
                            .addRemove("request_percentage");
            client.admin().security().alterQuotas(List.of(removal.build()));
            assertThat(producer.send(record).get().offset()).isEqualTo(4);
        }
    }

    @Test
    void connectionRateClosesOnlyTheExcessOfOneAddress() throws Exception {
        var entity = new ClientQuotaEntity(Map.of("ip", "127.0.0.2"));
        var rate = new ClientQuotaAlteration.Op("connection_creation_rate", 1.0);
        try (var admin = Admin.create(Map.of("bootstrap.servers", node.address()))) {
            admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(rate))))
                    .all()
                    .get();
            assertThat(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get())
                    .containsEntry(entity, Map.of("connection_creation_rate", 1.0));
        }

        long served = Stream.generate(() -> isServed("127.0.0.2")).takeWhile(ok -> ok).count();

        assertThat(served).isGreaterThanOrEqualTo(10);
        assertThat(isServed("127.0.0.1")).isTrue();
        assertThat(node.node().scrapeMetrics()).contains("cause=\"connection_rate\"");
        assertThat(weir("quota list")).containsPattern("127.0.0.2 +connection_creation_rate +1/s");
        weir("quota delete --ip 127.0.0.2");
        assertThat(isServed("127.0.0.2")).isTrue();
    }

    private static boolean isServed(String address) {
        try (var client = new RawKafkaClient(node.node().port(), InetAddress.ofLiteral(address))) {
            metadata(client);
            return true;
        } catch (UncheckedIOException _) {
            return false;
        }
    }
}
