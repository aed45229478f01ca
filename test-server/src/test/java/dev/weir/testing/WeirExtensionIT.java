// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Tests that the JUnit extension starts a server with the requested settings and topics, and stops
/// it after the tests that use it.
@Timeout(180)
class WeirExtensionIT {

    @RegisterExtension
    static final WeirExtension WEIR =
            new WeirExtension(
                    WeirTestServer.builder()
                            .setting("message.max.bytes", "2000000")
                            .topic("orders", 3, Map.of("cleanup.policy", "compact")));

    private static final Set<String> SHARED = new HashSet<>();
    private static final Set<String> PER_TEST = new HashSet<>();

    @AfterEach
    void recordSharedServer() {
        SHARED.add(WEIR.bootstrapServers());
    }

    @AfterAll
    static void onlySharedServerOutlivesTests() {
        assertThat(SHARED).singleElement().matches(ClientChecks::isListening);
        assertThat(PER_TEST).noneMatch(ClientChecks::isListening);
    }

    /// `initTransactions` times out on a single broker (testcontainers/testcontainers-java 1816,
    /// spring-projects/spring-kafka 3557).
    @Test
    void servesTransactionsOnOneNode(WeirTestServer server) {
        ClientChecks.assertServesTransactions(server.bootstrapServers(), "created-on-first-use");
    }

    @Test
    void appliesSettingsAndCreatesTopics() throws Exception {
        try (var admin = Admin.create(Map.of("bootstrap.servers", WEIR.bootstrapServers()))) {
            var topics = admin.describeTopics(List.of("orders")).allTopicNames().get();
            assertThat(topics.get("orders").partitions()).hasSize(3);
            var resource = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
            var config = admin.describeConfigs(List.of(resource)).all().get().get(resource);
            assertThat(config.get("cleanup.policy").value()).isEqualTo("compact");
            assertThat(config.get("max.message.bytes").value()).isEqualTo("2000000");
        }
    }

    @Nested
    class InstanceField {

        @RegisterExtension
        final WeirExtension portable =
                new WeirExtension(
                        WeirTestServer.builder()
                                .topic("orders", 50)
                                .jvmOptions(
                                        "-Dio.netty.transport.noNative=true",
                                        "-Dorg.apache.ratis.thirdparty.io.netty.transport.noNative=true",
                                        "-Dos.version=4.19"));

        @Test
        void servesClientsWithoutEpollAndSyncfs() {
            PER_TEST.add(portable.bootstrapServers());
            ClientChecks.assertServesTransactions(portable.bootstrapServers(), "orders");
        }
    }
}
