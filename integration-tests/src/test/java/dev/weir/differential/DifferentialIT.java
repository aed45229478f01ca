// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.object;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.weir.broker.TestCertificates;

import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Sends the same generated request sequences to Apache Kafka and to Weir, and fails on every
/// difference between the responses that [AllowedDifference] does not list. `CONTRIBUTING.md`
/// describes the main system properties.
///
/// The comparison does not cover node failures, rebalance timeouts, retention or any expiry. Of
/// share groups, it covers one member and one partition on one node, without repeated deliveries or
/// dead letters. It validates changes of a broker's configuration, but does not compare their
/// effects. It does not read between the end of a transaction and its markers, and sends no Produce
/// request with null records, because Kafka never responds to one.
///
/// `-Ddifferential.first=N` sets the first seed, and `-Ddifferential.trace=true` prints all
/// messages. `-Ddifferential.kafka=HOST:PORT` and `-Ddifferential.weir=HOST:PORT` use running
/// brokers in the test of one node.
@Tag("upgrade")
@Isolated("keeps two cores busy")
@Execution(ExecutionMode.SAME_THREAD)
class DifferentialIT {

    private static final String PROPERTY = "differential.";
    private static final int WORKERS = 8;

    /// A smaller run is not expected to reach every version of every API.
    private static final int FULL_RUN_SEQUENCES = 1_000;

    private static final int CLUSTER_SEQUENCES = 120;
    private static final int SHARE_SEQUENCES = 8;
    private static final int SECURITY_SEQUENCES = 100;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @Timeout(value = 60, unit = TimeUnit.MINUTES)
    void responsesMatchKafkaExceptForDocumentedDifferences() throws Exception {
        int count = sequenceCount(FULL_RUN_SEQUENCES);
        try (var brokers = new KafkaAndWeirProcesses(directory, 1)) {
            var runningKafka = System.getProperty(PROPERTY + "kafka");
            var runningWeir = System.getProperty(PROPERTY + "weir");
            var kafka =
                    runningKafka == null
                            ? brokers.startKafka()
                            : KafkaAndWeirProcesses.address(runningKafka);
            var weir =
                    runningWeir == null
                            ? brokers.startWeir()
                            : KafkaAndWeirProcesses.address(runningWeir);
            awaitReady(kafka, 0, 1);
            awaitReady(weir, 0, 1);
            var run = context(kafka, weir);

            runSequences(run, firstSeed(), count);

            assertNoDifferences(run);
            if (count >= FULL_RUN_SEQUENCES) {
                // The tests of share groups and of security require every version of their APIs.
                assertThat(notExercised(run))
                        .as("API versions that no sequence used")
                        .allMatch(api -> api.contains("Share") || isSecurity(api));
            }
        }
    }

    @Test
    @Timeout(value = 60, unit = TimeUnit.MINUTES)
    void clusterMatchesKafkaExceptForDocumentedDifferences() throws Exception {
        int count = sequenceCount(CLUSTER_SEQUENCES);
        try (var brokers = new KafkaAndWeirProcesses(directory, ClusterSequence.NODES.size())) {
            var kafka = brokers.startKafka();
            var weir = brokers.startWeir();
            ClusterSequenceRunner.awaitReady(kafka);
            ClusterSequenceRunner.awaitReady(weir);
            var run = context(kafka, weir);

            var completed = new ClusterSequenceRunner(run).run(firstSeed(), count);

            System.out.println("sequences that ran to their end: " + completed);
            assertNoDifferences(run);
            if (count >= CLUSTER_SEQUENCES) {
                assertThat(completed).containsKeys(ClusterSequenceRunner.Scenario.values());
            }
        }
    }

    @Test
    void shareGroupsMatchKafkaExceptForDocumentedDifferences() throws Exception {
        int count = sequenceCount(SHARE_SEQUENCES);
        try (var brokers = new KafkaAndWeirProcesses(directory, 1)) {
            var kafka = brokers.startKafka();
            var weir = brokers.startWeir();
            awaitReady(kafka, 0);
            awaitReady(weir, 0);
            var run = context(kafka, weir);

            try (var barrier = new MetadataBarrier(kafka, run.prefix() + "barrier")) {
                for (int i = 0; i < count; i++) {
                    try (var sequence = new RequestSequence(run, firstSeed() + i)) {
                        var topics = new SequenceTopicTracker(sequence, barrier);
                        sequence.run(new ShareGroupRequestGenerator(sequence, topics)::run);
                    }
                }
            }

            assertNoDifferences(run);
            if (count >= SHARE_SEQUENCES) {
                assertThat(notExercised(run)).noneMatch(api -> api.contains("Share"));
            }
        }
    }

    /// Weir accepts most ACLs only with `tls.dir`, which also changes its responses to SASL.
    @Test
    @Timeout(value = 60, unit = TimeUnit.MINUTES)
    void aclsAndUsersMatchKafkaExceptForDocumentedDifferences() throws Exception {
        int count = sequenceCount(SECURITY_SEQUENCES);
        try (var brokers = new KafkaAndWeirProcesses(directory, 1)) {
            var kafka = brokers.startKafka();
            var weir =
                    brokers.startWeir(
                            "tls.dir=" + new TestCertificates().node(directory.resolve("tls"), 1),
                            "insecure.listeners=true",
                            "insecure.peer.connections=true");
            awaitReady(kafka, 0);
            awaitReady(weir, 0);
            var run = context(kafka, weir);

            try (var barrier = new MetadataBarrier(kafka, run.prefix() + "barrier")) {
                for (int i = 0; i < count; i++) {
                    try (var sequence = new RequestSequence(run, firstSeed() + i)) {
                        sequence.run(new SecurityRequestGenerator(sequence, barrier)::run);
                    }
                }
            }

            assertNoDifferences(run);
            if (count >= SECURITY_SEQUENCES) {
                assertThat(notExercised(run)).noneMatch(DifferentialIT::isSecurity);
            }
        }
    }

    private static boolean isSecurity(String api) {
        return api.contains("Acls") || api.contains("Scram");
    }

    private static long firstSeed() {
        return Long.getLong(PROPERTY + "seed", Long.getLong(PROPERTY + "first", 1));
    }

    private static boolean isSingleSeed() {
        return Long.getLong(PROPERTY + "seed") != null;
    }

    private static int sequenceCount(int defaultCount) {
        return isSingleSeed() ? 1 : Integer.getInteger(PROPERTY + "sequences", defaultCount);
    }

    private static DifferentialRunContext context(InetSocketAddress kafka, InetSocketAddress weir) {
        return new DifferentialRunContext(
                kafka,
                weir,
                commonVersions(kafka, weir),
                System.currentTimeMillis(),
                isSingleSeed() || Boolean.getBoolean(PROPERTY + "trace"),
                new DifferentialReport());
    }

    private static void assertNoDifferences(DifferentialRunContext run) {
        System.out.printf(
                "%s, %d s%n",
                run.report().summary(), (System.currentTimeMillis() - run.startMs()) / 1000);
        System.out.println(run.report().examples());
        assertThat(run.report().failures())
                .as(
                        "undocumented differences; examples are printed above, and"
                                + " -Ddifferential.seed=SEED traces one")
                .isEmpty();
    }

    /// Waits until the broker assigns producer ids and has loaded its coordinators.
    ///
    /// @param coordinatorTypes key types of FindCoordinator
    private static void awaitReady(InetSocketAddress address, int... coordinatorTypes) {
        try (var broker = new BrokerClient(address)) {
            broker.await(
                    "a producer id", () -> succeeds(broker, ApiKeys.INIT_PRODUCER_ID, object()));
            for (int type : coordinatorTypes) {
                broker.await(
                        "a coordinator",
                        () ->
                                succeeds(
                                        broker,
                                        ApiKeys.FIND_COORDINATOR,
                                        object("key", "key", "key_type", type)));
            }
            for (int i = 0; i < 200; i++) {
                var group = object("group_id", "group" + i);
                broker.await(
                        "the group coordinator",
                        () -> succeeds(broker, ApiKeys.OFFSET_FETCH, group));
            }
        }
    }

    private static boolean succeeds(BrokerClient broker, ApiKeys api, ObjectNode body) {
        try {
            return broker.call(api, 2, body).path("error_code").asInt(-1) == 0;
        } catch (UncheckedIOException _) {
            return false;
        }
    }

    /// Returns, for every API that Weir advertises, the versions that Kafka advertises too.
    private static Map<ApiKeys, List<Integer>> commonVersions(
            InetSocketAddress kafka, InetSocketAddress weir) {
        var kafkaVersions = versions(kafka);
        var common = versions(weir);
        common.forEach((api, versions) -> versions.retainAll(kafkaVersions.get(api)));
        return common;
    }

    private static Map<ApiKeys, List<Integer>> versions(InetSocketAddress address) {
        var versions = new EnumMap<ApiKeys, List<Integer>>(ApiKeys.class);
        try (var broker = new BrokerClient(address)) {
            for (var api : broker.call(ApiKeys.API_VERSIONS, 0, object()).path("api_keys")) {
                versions.put(
                        ApiKeys.forId(api.path("api_key").asInt()),
                        IntStream.rangeClosed(
                                        api.path("min_version").asInt(),
                                        api.path("max_version").asInt())
                                .boxed()
                                .collect(Collectors.toCollection(ArrayList::new)));
            }
        }
        return versions;
    }

    private static void runSequences(DifferentialRunContext run, long first, int count)
            throws Exception {
        var next = new AtomicLong(first);
        try (var executor = Executors.newFixedThreadPool(WORKERS)) {
            var workers = new ArrayList<Future<?>>();
            for (int i = 0; i < Math.min(WORKERS, count); i++) {
                var barrierTopic = run.prefix() + "barrier" + i;
                workers.add(
                        executor.submit(
                                () -> {
                                    try (var barrier =
                                            new MetadataBarrier(run.kafka(), barrierTopic)) {
                                        for (long seed;
                                                (seed = next.getAndIncrement()) < first + count; ) {
                                            runSequence(run, seed, barrier);
                                        }
                                    }
                                }));
            }
            for (var worker : workers) {
                worker.get();
            }
        }
    }

    private static void runSequence(
            DifferentialRunContext run, long seed, MetadataBarrier barrier) {
        try (var sequence = new RequestSequence(run, seed)) {
            var topics = new SequenceTopicTracker(sequence, barrier);
            sequence.run(
                    () -> {
                        switch (Math.floorMod(seed, 10)) {
                            case 0 -> new ClusterRequestGenerator(sequence).run();
                            case 1 -> {
                                new TransactionRequestGenerator(sequence, topics).run();
                                new TopicRequestGenerator(sequence, topics).run();
                            }
                            case 2 -> new ConfigRequestGenerator(sequence, topics).run();
                            case 3 -> new GroupRequestGenerator(sequence, topics).run();
                            case 4, 5 -> new ClassicGroupRequestGenerator(sequence, topics).run();
                            case 6 -> new ConsumerGroupRequestGenerator(sequence, topics).run();
                            default -> new ProduceRequestGenerator(sequence, topics).run();
                        }
                    });
            topics.deleteAll();
        }
    }

    private static List<String> notExercised(DifferentialRunContext run) {
        var missing = new ArrayList<String>();
        run.versions()
                .forEach(
                        (api, versions) ->
                                versions.stream()
                                        .filter(version -> !run.report().isExercised(api, version))
                                        .forEach(
                                                version ->
                                                        missing.add(
                                                                DifferentialReport.name(
                                                                        api, version))));
        return missing;
    }
}
