// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.it.GreedyTenant.Load;
import dev.weir.it.StateLoads.ProducerIds;
import dev.weir.testkit.Latency;

import org.assertj.core.api.SoftAssertions;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Tests that a user can still work while another user exhausts all resources of a secure cluster
/// at once. This must also hold after a restart of all nodes.
///
/// The system property `isolation.seconds` sets how long all resources stay exhausted, both before
/// and after the restart. `isolation.restart.seconds` overrides the duration after the restart.
/// `isolation.connections` sets `max.connections`, whose default would make the test spend most of
/// its time on TLS handshakes.
@Tag("isolation")
@Isolated("The latencies would include the load of other tests")
class TenantIsolationIT {

    private static final Duration EXHAUSTED =
            Duration.ofSeconds(Long.getLong("isolation.seconds", 20));
    private static final Duration EXHAUSTED_AFTER_RESTART =
            Duration.ofSeconds(Long.getLong("isolation.restart.seconds", EXHAUSTED.toSeconds()));
    private static final int MAX_CONNECTIONS = Integer.getInteger("isolation.connections", 200);

    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(8);

    private static final String TENANT = "mallory";
    private static final String TOPIC = "mallory-wide";
    private static final String BACKLOG = "mallory-backlog";
    private static final List<String> DURABLE_RESOURCES =
            List.of("topics", "consumer-groups", "transactional-ids", "producer-state");

    private final SoftAssertions softly = new SoftAssertions();
    private SecureProcessCluster cluster;

    /// The fraction of the tenant's producers whose ids the cluster has assigned. They take another
    /// request each, so it is below one half on a slow machine.
    private double assignedFraction;

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void otherUserIsServedWhileATenantExhaustsAllResources(@TempDir Path directory)
            throws Exception {
        try (var started =
                new SecureProcessCluster(directory, "max.connections=" + MAX_CONNECTIONS)) {
            cluster = started;
            cluster.grantOwnPrefix(TENANT);
            cluster.createTopic(TOPIC, StateLoads.PARTITIONS);
            TrafficLoads.createBacklog(cluster, BACKLOG);
            BystanderWorkload.prepare(cluster);

            exhaustAllResources("first start", EXHAUSTED);
            long startNs = System.nanoTime();
            cluster.restartAll();
            Latency.reportSince("restart of all nodes", startNs);
            // One node may now coordinate the groups and transactions of all three.
            try (var bystander = new BystanderWorkload(cluster)) {
                bystander.runOnce();
            }
            var _ = cluster.admin().admin().electLeaders(null, List.of(), false);
            DURABLE_RESOURCES.forEach(this::awaitStillOwned);
            exhaustAllResources("after the restart", EXHAUSTED_AFTER_RESTART);
        } catch (Exception | AssertionError e) {
            softly.errorsCollected().forEach(e::addSuppressed);
            throw e;
        }
        softly.assertAll();
    }

    private void awaitStillOwned(String resource) {
        // Its invented producer ids have no owner until it writes again.
        double minPercent = 50 * (resource.equals("producer-state") ? assignedFraction : 1);
        softlyAwait(
                "the tenant still owns its " + resource,
                () ->
                        assertThat(cluster.heldPercents(TENANT, resource))
                                .hasSameSizeAs(cluster.nodes())
                                .allMatch(percent -> percent >= minPercent));
    }

    private void exhaustAllResources(String phase, Duration duration) throws Exception {
        long term = cluster.controllerTerm();
        var bystander = new BystanderWorkload(cluster);
        try (var tenant = new GreedyTenant(cluster, TENANT);
                bystander) {
            bystander.runOnce();
            bystander.takeDurations();
            bystander.runOnce();
            report(phase + ", tenant idle", bystander);
            bystander.start();

            fill(phase, tenant);
            report(phase + ", filling", bystander);

            awaitCluster("the end of the phase")
                    .pollInterval(Duration.ofSeconds(1))
                    .during(duration)
                    .atMost(duration.plus(STEP_TIMEOUT))
                    .failFast("a node has exited", () -> !areAllNodesAlive())
                    .until(this::areAllNodesAlive);
            report(phase + ", exhausted", bystander);
            System.out.println(tenant.describeOutcomes());
            double assigned = tenant.acceptedAttempts(ProducerIds.ASSIGNED.name());
            assignedFraction =
                    assigned / (assigned + tenant.acceptedAttempts(ProducerIds.INVENTED.name()));
            softly.assertThat(assignedFraction).as("%s: assigned producer ids", phase).isPositive();
            System.out.println(cluster.run(cluster.adminProfile(), "cluster usage").outText());
            cluster.healthFindingsAbout(TENANT).forEach(System.out::println);
            softlyAwait(
                    phase + ": health names the tenant",
                    () -> assertThat(cluster.healthFindingsAbout(TENANT)).isNotEmpty());
            softly.assertThat(cluster.healthFindingsAbout(BystanderWorkload.USER)).isEmpty();
        }
        softly.assertThat(bystander.failures()).as("%s: failed operations", phase).isEmpty();
        for (var node : cluster.nodes()) {
            assertThat(node.isAlive()).as("node %d: %s", node.id(), node.logTail()).isTrue();
            softly.assertThat(node.logText().lines().filter(line -> line.contains("MemoryError")))
                    .as("log of node %d", node.id())
                    .isEmpty();
        }
        softly.assertThat(cluster.controllerTerm())
                .as("%s: the controller's term", phase)
                .isEqualTo(term);
    }

    /// Exhausts the resources in an order in which each one can still be reached: a tenant whose
    /// requests are delayed creates no state, and one without connections sends no requests.
    private void fill(String phase, GreedyTenant tenant) {
        var state = new StateLoads(cluster.admin().admin().describeTopic(TOPIC).getTopic());
        exhaust(phase + ", topics", tenant, state.kafkaTopics(), state.grpcTopics());
        exhaust(
                phase + ", groups, transactional ids and producer state",
                tenant,
                state.kafkaGroups(),
                state.grpcGroups(),
                state.kafkaTransactionalIds(),
                state.grpcTransactionalIds(),
                state.kafkaProducers(ProducerIds.ASSIGNED),
                state.kafkaProducers(ProducerIds.INVENTED),
                state.grpcProducers(ProducerIds.ASSIGNED),
                state.grpcProducers(ProducerIds.INVENTED));
        for (var resource : DURABLE_RESOURCES) {
            softlyAwait(
                    phase + ": the tenant holds most of " + resource,
                    () -> assertThat(cluster.holdsMostOf(TENANT, resource)).isTrue());
        }
        exhaust(
                phase + ", sessions, subscriptions and responses",
                tenant,
                state.fetchSessions(),
                state.subscriptions(),
                TrafficLoads.unreadKafkaResponses(TOPIC),
                TrafficLoads.unreadKafkaFetches(BACKLOG),
                TrafficLoads.unreadFetchStreams(BACKLOG));
        exhaust(
                phase + ", requests",
                tenant,
                TrafficLoads.announcedKafkaRequests(KafkaApi.PRODUCE, 30 << 20),
                TrafficLoads.announcedGrpcMessages(ProduceServiceGrpc.getProduceMethod()),
                TrafficLoads.partialKafkaRequests(KafkaApi.PRODUCE),
                TrafficLoads.partialKafkaRequests(KafkaApi.METADATA),
                TrafficLoads.partialGrpcMessages(ProduceServiceGrpc.getAppendMethod()),
                TrafficLoads.largeKafkaRequests(BACKLOG),
                TrafficLoads.largeGrpcRequests(BACKLOG));
        exhaust(
                phase + ", connections",
                tenant,
                TrafficLoads.kafkaConnections(),
                TrafficLoads.grpcConnections());
    }

    /// Starts loads, and waits until the nodes have refused or delayed each of them.
    private void exhaust(String description, GreedyTenant tenant, Load... loads) {
        long startNs = System.nanoTime();
        var names = Stream.of(loads).map(Load::name).toList();
        tenant.start(List.of(loads));
        softlyAwait(
                description + ": loads that were neither refused nor delayed",
                () ->
                        assertThat(tenant.unlimitedLoads())
                                .as(tenant::describeOutcomes)
                                .noneMatch(names::contains));
        Latency.reportSince("time to exhaust: " + description, startNs);
    }

    private boolean areAllNodesAlive() {
        return cluster.nodes().stream().allMatch(ClusterNodeProcess::isAlive);
    }

    private void softlyAwait(String description, ThrowingRunnable assertion) {
        // After a failure, the remaining steps only add information.
        var timeout = softly.errorsCollected().isEmpty() ? STEP_TIMEOUT : Duration.ofSeconds(20);
        try {
            awaitCluster(description)
                    .pollInterval(Duration.ofMillis(500))
                    .atMost(timeout)
                    .untilAsserted(assertion);
        } catch (ConditionTimeoutException e) {
            System.out.println(e.getMessage());
            softly.fail(e.getMessage());
        }
    }

    private static void report(String phase, BystanderWorkload bystander) {
        bystander
                .takeDurations()
                .forEach(
                        (operation, durations) ->
                                Latency.reportPercentiles(phase + ", " + operation, durations));
    }
}
