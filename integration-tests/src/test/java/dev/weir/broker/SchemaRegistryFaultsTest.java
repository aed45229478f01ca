// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.broker.TestSchemaCaller.avro;
import static dev.weir.broker.TestSchemaCaller.isUnavailable;
import static dev.weir.broker.TestSchemaCaller.rejection;
import static dev.weir.broker.TestSchemaCaller.withField;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.schema.model.SchemaRegistration;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.cli.CliRunResult;
import dev.weir.cli.ClusterOperator;
import dev.weir.client.WeirClient;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests that the schema registry reuses no id after it has lost records, and that it serves reads
/// while it cannot write.
@Tag("schemas")
class SchemaRegistryFaultsTest {
    private static final Path ROOT = Path.of("/");
    private static final long CAPACITY_BYTES = 1L << 32;
    private static final long RESERVE_BYTES = 64 << 20;
    private static final String TOPIC = TopicNameValidator.SCHEMAS_TOPIC;

    @TempDir private Path directory;
    private TestCluster cluster;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void uncleanElectionDoesNotReuseTheIdOfALostSchema() {
        cluster = TestCluster.builder(directory).start();
        cluster.createTopic("orders", 1);
        IntStream.of(2, 3, 4).forEach(cluster::startObserver);
        int kept = at(1).register("kept", withField("kept"));
        assertThat(at(1).read(kept)).contains("kept");
        run("cluster reassign " + TOPIC + " --partition 0 --to 2,3,4 --wait").succeeded();
        cluster.stop(4);
        int lost = at(1).register("lost", withField("lost"));
        var backup = directory.resolve("backup");
        run("backup create " + backup).succeeded();
        cluster.stop(3);
        assertThat(isUnavailable(at(1).tryRegister("refused", withField("refused")))).isTrue();
        assertThat(at(2).read(lost)).as("a read with too few replicas").contains("lost");
        cluster.stop(2);
        cluster.start(4);

        assertThat(isUnavailable(at(4).tryRead(lost))).as("never 'not found'").isTrue();
        assertThat(at(1).tryRead(kept)).as("a cached schema").isCompleted();

        CliRunResult.await(
                () -> run("explain partition " + TOPIC + " 0"),
                out -> out.contains("would elect node 4"));
        run("cluster elect-leaders --topic " + TOPIC + " --unclean --yes").succeeded();
        cluster.start(2, 3);

        assertThat(at(1).register("next", withField("next"))).isGreaterThan(lost);
        assertThat(rejection(() -> at(3).tryRead(lost)).reason())
                .isEqualTo(ErrorReason.SCHEMA_NOT_FOUND);
        assertThat(at(3).read(kept)).contains("kept");

        assertThat(rejection(() -> tryImport("other", lost)).message()).contains("has lost");
        cluster.deleteTopic("orders");
        run("backup restore " + backup).succeeded();
        assertThat(at(3).read(lost)).contains("lost");
        run("cluster acknowledge-loss --yes").succeeded();
        cluster.awaitMetadataSync();
        assertThat(TestSchemaCaller.retry(() -> tryImport("other", lost + 1)).version()).isOne();
    }

    @Test
    void restoredVolumeDoesNotReuseIds() throws IOException {
        var operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
        operator.configureStatically(1, 1);
        var data = operator.dataDir(1);
        cluster.start(1);
        cluster.stop(1);
        var ids = new ArrayList<Integer>();

        for (var name : List.of("withoutSchemas", "withSchemas")) {
            var snapshot = directory.resolve(name);
            copy(data, snapshot);
            cluster.start(1);
            ids.add(at(1).register("a", withField(name + "A")));
            cluster.stop(1);
            Files.move(data, directory.resolve(name + "-lost"));
            Files.move(snapshot, data);
            cluster.start(1);
            ids.add(at(1).register("b", withField(name + "B")));
            cluster.stop(1);
        }

        assertThat(ids).doesNotHaveDuplicates();
    }

    @Test
    void quorumRecoveryDoesNotReuseIdsWhoseReservationWasLost() throws IOException {
        var operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
        operator.configureStatically(1, 1);
        cluster.start(1);
        int kept = at(1).register("kept", withField("kept"));
        cluster.stop(1);
        var data = operator.dataDir(1);
        var snapshot = directory.resolve("snapshot");
        copy(data, snapshot);
        cluster.start(1);
        int lost = at(1).register("lost", withField("lost"));
        cluster.stop(1);
        Files.move(data, directory.resolve("lost"));
        Files.move(snapshot, data);

        CliRunResult.of("recover-quorum --after-rollback --execute --config " + operator.file(1))
                .succeeded();
        cluster.start(1);

        int next = at(1).register("next", withField("next"));
        assertThat(next).isGreaterThan(1_000_000).isNotEqualTo(lost);
        assertThat(rejection(() -> at(1).tryRead(lost)).reason())
                .isEqualTo(ErrorReason.SCHEMA_NOT_FOUND);
        assertThat(at(1).read(kept)).contains("kept");
        cluster.member(1).restart();
        assertThat(at(1).register("last", withField("last"))).isGreaterThan(next);
    }

    @Test
    void fullDisksRefuseNewSchemasButServeExistingOnesAcrossAFailover() {
        var disks = Stream.generate(SimulatedDisk::new).limit(3).toList();
        disks.forEach(disk -> disk.limitTo(CAPACITY_BYTES));
        var reserved =
                disks.stream()
                        .map(
                                disk ->
                                        new ReservedSpaceDisk(
                                                disk,
                                                RESERVE_BYTES,
                                                ".wal",
                                                SegmentFileNames.LOG,
                                                SegmentFileNames.PREALLOCATED))
                        .toList();
        cluster = TestCluster.builder(directory).nodes(3).disks(id -> reserved.get(id - 1)).start();
        int kept = at(1).register("kept", withField("kept"));
        disks.forEach(
                disk -> disk.limitTo(CAPACITY_BYTES - disk.usableBytes(ROOT) + RESERVE_BYTES - 1));
        for (var disk : reserved) {
            // A rejected write makes the node check the free space from now on.
            try (var file = disk.create(ROOT.resolve("probe.log"))) {
                assertThatThrownBy(() -> file.allocate(0, CAPACITY_BYTES))
                        .hasMessageContaining("full");
            }
        }
        // The segment has some preallocated space.
        var large =
                avro("{'type':'fixed','name':'F','size':1,'doc':'" + "x".repeat(900_000) + "'}");
        assertThatThrownBy(at(1).tryRegister("large", large)::join)
                .hasMessageContaining("disk is full");

        cluster.awaitMetadataSync();
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            cluster.stopWithoutTransfers(
                    client.admin().describeTopic(TOPIC).getTopic().getPartitions(0).getLeader());
        }

        for (int node : cluster.runningIds()) {
            assertThat(at(node).read(kept)).contains("kept");
            assertThat(isUnavailable(at(node).tryRegister("large", large))).isTrue();
            assertThat(at(node).register("kept", withField("kept"))).isEqualTo(kept);
            assertThat(rejection(() -> at(node).tryRead(kept + 1)).reason())
                    .isEqualTo(ErrorReason.SCHEMA_NOT_FOUND);
        }
        disks.forEach(disk -> disk.limitTo(CAPACITY_BYTES));
        assertThat(at(cluster.runningIds().getFirst()).register("large", large))
                .isGreaterThan(kept);
    }

    @Test
    void isolatedCoordinatorReturnsItsSchemasButNeverNotFound() {
        cluster = TestCluster.ofThree(directory);
        int id = at(1).register("kept", withField("kept"));
        assertThat(id).isOne();
        cluster.awaitMetadataSync();
        int leader;
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            leader = client.admin().describeTopic(TOPIC).getTopic().getPartitions(0).getLeader();
        }

        cluster.stopWithoutTransfers(
                IntStream.of(1, 2, 3).filter(each -> each != leader).toArray());

        assertThat(isUnavailable(at(leader).tryRead(id + 1))).isTrue();
        assertThat(at(leader).read(id)).contains("kept");
        assertThat(at(leader).register("kept", withField("kept"))).isEqualTo(id);
        assertThat(backUp(leader).succeeded()).contains("schema versions: 1", "backup behind");
    }

    @Test
    void backupWithoutAQuorumOrSchemasIsBehindUntilTheQuorumReturns() {
        cluster = TestCluster.builder(directory).start();
        cluster.startObserver(2);
        cluster.createTopic("orders", 1);
        run("cluster reassign orders --partition 0 --to 2 --wait").succeeded();
        cluster.awaitMetadataSync();
        cluster.stopWithoutTransfers(1);

        var result = backUp(2);

        assertThat(result.succeeded()).contains("backup behind", "topics: 1");
        assertThat(result.err()).contains("quorum was unreachable");
        assertThat(CliRunResult.of("backup verify " + directory.resolve("backup")).succeeded())
                .contains("behind");
        assertThat(isUnavailable(at(2).tryRead(1))).isTrue();
        cluster.start(1);
        CliRunResult.await(() -> backUp(1), out -> out.contains("backup complete"));
    }

    private CliRunResult backUp(int node) {
        return CliRunResult.of(
                "backup create %s --retry-timeout 10s --bootstrap %s"
                        .formatted(directory.resolve("backup"), cluster.member(node).address()));
    }

    private CompletableFuture<SchemaVersion> tryImport(String name, int id) {
        var origin = new SchemaRegistration.Origin(id, 1, Optional.empty(), false, true, false);
        var request = new SchemaRegistration(name, withField(name), false, Optional.of(origin));
        return at(1).service().register(at(1).context(), request);
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var files = Files.walk(from)) {
            for (var file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    private TestSchemaCaller at(int node) {
        return TestSchemaCaller.of(cluster.node(node), "alice");
    }

    private CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap " + cluster.member(1).address());
    }
}
