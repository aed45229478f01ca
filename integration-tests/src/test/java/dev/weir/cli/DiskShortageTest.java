// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.broker.TestCluster;
import dev.weir.broker.node.NodeDirectories;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.diskspace.Ballast;
import dev.weir.diskspace.DiskShortage;
import dev.weir.it.ShellCommand;
import dev.weir.log.journal.JournalFile;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.testkit.Await;
import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;

/// Tests how nodes behave when another program fills their disks (ADR 0047). A test fails during
/// teardown if any node has tried to halt its process. The tests need root, because they mount a
/// small tmpfs for each node.
@Tag("full-disks")
class DiskShortageTest {

    private static final String RECORDS = "a\nb\nc\n";

    enum Resource {
        BYTES,
        INODES
    }

    @TempDir private Path directory;

    private final List<Path> mounts = new ArrayList<>();
    private ClusterOperator operator;
    private TestCluster cluster;

    @AfterEach
    void stopAndUnmount() {
        try {
            cluster.close();
        } finally {
            mounts.forEach(mount -> ShellCommand.run("umount", "--lazy", mount.toString()));
        }
    }

    /// Covers https://github.com/apache/bookkeeper/issues/1316.
    @ParameterizedTest
    @EnumSource
    void fullClusterRestartsServesReadsDeletesRecordsAndResumes(Resource resource)
            throws IOException {
        start(3);
        for (var topic : List.of("kept", "deleted", "trimmed", "expired")) {
            createWithRecords(topic);
        }
        awaitSegments(4);

        fillAll(resource);
        CliRunResult.await(() -> operator.run("cluster health"), out -> out.contains("DISK_FULL"));
        cluster.createTopic("new", 1);
        // A short attempt can also end before the partition has a leader.
        var rejection =
                await("a write is rejected")
                        .until(() -> failureOfWrite("new"), text -> text.contains("LOG_DIR_FULL"));
        assertThat(rejection).contains(resource == Resource.BYTES ? "full" : "inodes");
        assertReadable("kept");

        cluster.stopAll();
        fillAll(resource);
        cluster.start(1, 2, 3);
        assertReadable("kept");
        assertReadable("trimmed");

        // Each time, the other program first takes what was released or freed.
        fillAll(resource);
        cluster.deleteTopic("deleted");
        awaitSegments(3);
        fillAll(resource);
        operator.run("topic delete-records trimmed --before 3").succeeded();
        awaitSegments(2);
        fillAll(resource);
        operator.run("topic alter expired --config retention.ms=1 --yes").succeeded();
        awaitSegments(1);

        cluster.runningIds().forEach(this::free);
        write("new", Duration.ofMinutes(1));
        operator.awaitReady();
        assertReadable("kept");
        await("the ballast is restored")
                .until(() -> Files.size(metadataDir(1).resolve(Ballast.FILE)) == 16 << 20);
    }

    @Test
    void fullNodeUploadsItsBacklogAndFreesItsSegments() throws IOException {
        start(1);
        var bucket = directory.resolve("bucket");
        operator.run("cluster config --config remote.storage.url=file://" + bucket).succeeded();
        Files.move(bucket, directory.resolve("hidden"));
        createWithRecords("tiered");
        operator.run(
                        "topic alter tiered --config remote.storage.enable=true --config"
                                + " local.retention.ms=1")
                .succeeded();
        awaitSegments(1);
        fillAll(Resource.BYTES);
        CliRunResult.await(() -> operator.run("cluster health"), out -> out.contains("DISK_FULL"));

        Files.move(directory.resolve("hidden"), bucket);

        awaitSegments(0);
        assertReadable("tiered");
    }

    @Test
    void voterWithoutSpaceForItsLogObservesAndThenVotesAgain() throws IOException {
        start(3);
        createWithRecords("deleted");
        awaitSegments(1);
        // Ratis frees the unused part of a log segment at the end of its term.
        growMetadataLog();
        cluster.awaitMetadataSync();
        int leader = operator.leaderSeenBy(1);
        int full = leader % 3 + 1;
        removeBallast(metadataDir(full));
        // There is space for a vote, but not for the log segment of the next term.
        var spare = Files.write(operator.dataDir(full).resolve("spare"), new byte[16 << 10]);
        fill(full, Resource.BYTES);
        Files.delete(spare);

        cluster.member(leader).restart();
        // The new term has space after an additional election, or if a checkpoint has released
        // the ballast of the data directory. The metadata history then runs out of space instead.
        Await.repeatUntil(
                "node " + full + " has stopped voting",
                Await.TIMEOUT,
                () -> isSuspended(full),
                () -> {
                    fill(full, Resource.BYTES);
                    growMetadataLog();
                });
        cluster.deleteTopic("deleted");
        awaitSegments(0);

        cluster.member(full).restart(() -> fill(full, Resource.BYTES));
        awaitSuspended(full, true);

        int third = 6 - leader - full;
        cluster.stopWithoutTransfers(leader, third);
        var recovery =
                CliRunResult.of("recover-quorum --execute --config " + operator.file(leader));
        assertThat(recovery.err()).contains("voter " + full + " is not lost, but suspended");
        cluster.start(leader, third);

        free(full);
        awaitSuspended(full, false);
        operator.awaitReady();
        cluster.stop(leader);
        operator.run("topic create after --replication-factor 2").succeeded();
    }

    @Test
    void soleVoterWithoutBallastServesReadsAndResumes() throws Exception {
        start(1);
        createWithRecords("kept");
        removeBallast(metadataDir(1));
        // A checkpoint would otherwise release space, which the change could use.
        removeBallast(operator.dataDir(1));
        fill(1, Resource.BYTES);

        // The change is larger than what is left of the last block of the metadata history.
        var change =
                CompletableFuture.supplyAsync(
                        () -> operator.run("topic create wide --partitions 300"));
        awaitSuspended(1, true);
        assertReadable("kept");

        free(1);
        awaitSuspended(1, false);
        change.join();
        createWithRecords("after");
        assertReadable("after");

        // Without any ballast, a start waits for space.
        cluster.stop(1);
        fill(1, Resource.BYTES);
        new NodeDirectories(cluster.config(1)).awaitSpace(() -> free(1));
        assertThat(otherFiles(1)).doesNotExist();
    }

    @Test
    @Tag("long")
    void suspendedMajorityNamesWhatToFreeAndResumesWithThat() throws IOException {
        start(3);
        createWithRecords("deleted");
        awaitSegments(1);
        // A clean stop leaves nothing that a node could free by itself.
        cluster.stopWithoutTransfers(1, 2, 3);
        cluster.start(1, 2, 3);
        for (int id : List.of(1, 2)) {
            removeBallast(metadataDir(id));
            removeBallast(operator.dataDir(id));
            Files.write(operator.dataDir(id).resolve("spare"), new byte[3 << 20]);
            fill(id, Resource.BYTES);
        }

        var change =
                CompletableFuture.supplyAsync(
                        () -> operator.run("topic create wide --partitions 300"));
        awaitSuspended(1, true);
        awaitSuspended(2, true);
        CliRunResult.await(
                () -> operator.run("explain cluster"),
                out ->
                        out.replaceAll("\\s+", " ")
                                .contains(" MiB on the disk at " + metadataDir(1)));

        Files.delete(operator.dataDir(1).resolve("spare"));
        awaitSuspended(1, false);
        change.join();
        cluster.deleteTopic("deleted");
        await("node 1 deletes the records")
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(() -> segments(mounts.getFirst()), List::isEmpty);
    }

    @Test
    @Tag("long")
    void suspendedVoterFreesItsJournalAndPreallocatedSpace() throws IOException {
        start(1);
        cluster.createTopic("kept", 1);
        var journal = operator.dataDir(1).resolve(JournalFile.NAME);
        // Small appends use the journal, and large ones make the log preallocate.
        await("the journal exists")
                .until(
                        () -> {
                            write("kept", Duration.ofMinutes(1));
                            return Files.exists(journal);
                        });
        var segment = segments(mounts.getFirst()).getFirst();
        var value = new byte[200_000];
        new Random(1).nextBytes(value);
        var maxSegmentBytes = new AtomicLong(4_096);
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            Await.repeatUntil(
                    "space is preallocated",
                    Await.TIMEOUT,
                    () -> segment.toFile().length() > maxSegmentBytes.get(),
                    () -> {
                        producer.send(ProducerRecord.of("kept", null, value)).join();
                        maxSegmentBytes.addAndGet(value.length + 200);
                    });
        }
        removeBallast(metadataDir(1));

        var changes = new ArrayList<CompletableFuture<CliRunResult>>();
        await("the journal is removed")
                .pollInterval(Duration.ofMillis(200))
                .until(
                        () -> {
                            if (changes.stream().allMatch(CompletableFuture::isDone)) {
                                fill(1, Resource.BYTES);
                                var line = "topic create t" + changes.size() + " --partitions 300";
                                changes.add(
                                        CompletableFuture.supplyAsync(() -> operator.run(line)));
                            }
                            return !Files.exists(journal);
                        });
        await("the segment is trimmed").until(() -> Files.size(segment) <= maxSegmentBytes.get());

        free(1);
        awaitSuspended(1, false);
        changes.forEach(CompletableFuture::join);
        write("kept", Duration.ofMinutes(1));
    }

    private void start(int nodes) throws IOException {
        operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
        operator.configureStatically(nodes, nodes);
        for (int id = 1; id <= nodes; id++) {
            var mount = Files.createDirectories(operator.dataDir(id));
            ShellCommand.run(
                    "mount", "-t", "tmpfs", "-o", "size=160m,nr_inodes=600", "none", mount + "");
            mounts.add(mount);
            operator.set(id, "remote.storage.file.enable", "true");
            operator.set(id, "log.retention.check.interval.ms", "100");
        }
        cluster.start(nodes == 1 ? new int[] {1} : new int[] {1, 2, 3});
    }

    private void createWithRecords(String topic) throws IOException {
        cluster.createTopic(topic, 1);
        var input = Files.writeString(directory.resolve("input"), RECORDS);
        operator.run("produce " + topic + " " + input).succeeded();
    }

    private void write(String topic, Duration timeout) {
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer =
                        client.producer(ProducerConfig.DEFAULT.withDeliveryTimeout(timeout))) {
            producer.send(ProducerRecord.of(topic, null, new byte[1])).join();
        }
    }

    private String failureOfWrite(String topic) {
        var failure = catchThrowable(() -> write(topic, Duration.ofSeconds(1)));
        assertThat(failure).isInstanceOf(CompletionException.class);
        return failure.getMessage();
    }

    private void growMetadataLog() {
        cluster.createTopic("wide", 600);
        cluster.deleteTopic("wide");
    }

    private void assertReadable(String topic) {
        try (var client = WeirClient.connect(cluster.bootstrap());
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(topic, StartPosition.EARLIEST);
            var records = new ArrayList<ConsumerRecord>();
            Await.repeatUntil(
                    "the records of " + topic + " are read",
                    Await.TIMEOUT,
                    () -> records.size() == RECORDS.lines().count(),
                    () -> records.addAll(reader.poll(Duration.ofSeconds(1))));
        }
    }

    private void awaitSuspended(int id, boolean expected) {
        await("node " + id + (expected ? " has stopped voting" : " votes again"))
                .until(() -> isSuspended(id) == expected);
    }

    private boolean isSuspended(int id) {
        return cluster.node(id).problems().current().stream()
                .anyMatch(problem -> problem.message().contains("stopped voting"));
    }

    /// Waits until each node has this number of segment files.
    private void awaitSegments(int count) {
        for (var mount : mounts) {
            await(mount + " has " + count + " segments")
                    .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                    .until(() -> segments(mount), found -> found.size() == count);
        }
    }

    private static List<Path> segments(Path mount) {
        return FileTrees.files(mount).stream()
                .filter(file -> file.toString().endsWith(".log"))
                .toList();
    }

    private void fillAll(Resource resource) {
        for (int id = 1; id <= mounts.size(); id++) {
            fill(id, resource);
        }
    }

    private void fill(int id, Resource resource) {
        try {
            var other = Files.createDirectories(otherFiles(id));
            while (resource == Resource.INODES) {
                Files.createFile(other.resolve(UUID.randomUUID().toString()));
            }
            var chunk = new byte[1 << 20];
            while (true) {
                Files.write(
                        other.resolve("large"),
                        chunk,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND);
            }
        } catch (IOException e) {
            assertThat(e).matches(DiskShortage::isCauseOf);
        }
    }

    private void free(int id) {
        MetadataDirectory.deleteTree(otherFiles(id));
    }

    private static void removeBallast(Path parent) throws IOException {
        Files.delete(parent.resolve(Ballast.FILE));
        MetadataDirectory.deleteTree(parent.resolve(Ballast.DIRECTORY));
    }

    private Path otherFiles(int id) {
        return operator.dataDir(id).resolve("other");
    }

    private Path metadataDir(int id) {
        return cluster.config(id).metadataDir();
    }
}
