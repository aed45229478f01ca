// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.metadata.quorum.QuorumTestNode.get;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.log.ProposalOutcome;
import dev.weir.metadata.quorum.RatisHooks.Point;
import dev.weir.metadata.quorum.peer.QuorumTls;
import dev.weir.metadata.quorum.peer.VoterAdmissionGate;
import dev.weir.metadata.quorum.peer.VoterConnections;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.StringUtils;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.slf4j.helpers.NOPLogger;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;

/// Tests [RatisMetadataLog] as a single voter, with a [RecordingLogListener] as its state machine.
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class RatisMetadataLogTest {

    private static final int NODE = 7;

    @TempDir private Path temporary;

    private final RecordingHaltCallback halts = new RecordingHaltCallback();
    private final List<AutoCloseable> open = new ArrayList<>();
    private Path directory;

    @BeforeEach
    void formatDirectory() {
        directory = temporary.resolve("quorum");
        MetadataQuorum.format(directory, UUID.randomUUID(), NODE);
    }

    @AfterEach
    void closeAll() throws Exception {
        for (var closeable : open.reversed()) {
            closeable.close();
        }
    }

    @Test
    void appliesProposalsInOrder() {
        var listener = new RecordingLogListener();
        var log = startLeader(config(directory), listener);

        var outcomes = proposeAll(log, "a", "b", "c");

        assertThat(outcomes).allMatch(ProposalOutcome.Applied.class::isInstance);
        assertThat(listener.texts()).containsExactly("a", "b", "c");
        assertThat(log.leaderHint()).hasValue(NODE);
        assertThat(log.isHealthy()).isTrue();
    }

    /// That entry carries the commit index to the followers before the next heartbeat.
    @Test
    void appendsAnotherEntryAfterACommit() {
        var log = startLeader(config(directory), new RecordingLogListener());

        var _ = proposeAll(log, "a");

        // The first two entries are the configuration and the proposal.
        await("a third entry").until(() -> log.lastIndex() >= 2);
    }

    @Test
    void returnsSkippedWhenListenerSkipsBatch() {
        var listener = new RecordingLogListener();
        var log = startLeader(config(directory), listener);

        var outcomes = proposeAll(log, "a", "xb", "c");

        assertThat(outcomes.get(1)).isInstanceOf(ProposalOutcome.Skipped.class);
        assertThat(listener.texts()).containsExactly("a", "c");
    }

    @Test
    void becomesReadyOnlyAfterReplayingEarlierTerms() {
        var first = new RecordingLogListener();
        var log = startLeader(config(directory), first);
        proposeAll(log, "a", "b");
        var copy = copyWhileRunning();

        var second = new RecordingLogListener();
        startLeader(config(copy), second);

        assertThat(second.events()).containsExactly("applied a", "applied b", "ready");
    }

    @Test
    void restartsFromASnapshotWhenTheLogBeforeItIsPurged() throws IOException {
        var listener = new RecordingLogListener();
        var config =
                QuorumConfigFixtures.with(
                        QuorumConfigFixtures.tuning(
                                new QuorumConfig.SnapshotConfig(20, 1, 3_600_000, 1 << 20)),
                        config(directory));
        var log = startLeader(config, listener);
        // Ratis purges whole segments, which are 1 MiB here.
        var large = "l".repeat(100 * 1024);
        IntStream.range(0, 60).forEach(i -> proposeAll(log, large));
        await("purged").until(() -> !segmentFiles(directory).contains("log_0-"));
        var copy = copyWhileRunning();

        var second = new RecordingLogListener();
        startLeader(config(copy), second);

        assertThat(second.events().getFirst()).isEqualTo("restored");
        assertThat(second.texts()).hasSize(60);
        assertThat(snapshotFiles(copy)).hasSizeBetween(1, 3);
    }

    @Test
    void snapshotsOnRequestAndOnClose() {
        var listener = new RecordingLogListener();
        var log = startLeader(config(directory), listener);
        proposeAll(log, "a");

        assertThat(log.snapshot()).isTrue();
        proposeAll(log, "b");
        log.close();

        assertThat(listener.events())
                .containsSubsequence("applied a", "snapshot", "applied b", "snapshot");
        assertThat(halts.reasons()).isEmpty();
    }

    @Test
    void keepsRunningAfterSnapshotFailsWithUncheckedException() {
        var listener = new RecordingLogListener();
        var config =
                QuorumConfigFixtures.with(
                        QuorumConfigFixtures.tuning(
                                new QuorumConfig.SnapshotConfig(1, 1, 3_600_000, 1 << 20)),
                        config(directory));
        var log = startLeader(config, listener);
        var hasFailed = new AtomicBoolean();
        listener.beforeSnapshot(
                () -> {
                    hasFailed.set(true);
                    throw new IllegalStateException("expected");
                });
        proposeAll(log, "a");
        await("a snapshot has failed").untilTrue(hasFailed);

        assertThat(proposeAll(log, "b"))
                .singleElement()
                .isInstanceOf(ProposalOutcome.Applied.class);
    }

    @Test
    void installsSnapshotOnlyAfterWritingTheEntriesThatItHasAccepted() throws IOException {
        var identity = MetadataDirectory.identityOf(directory);
        var diskResponds = new CompletableFuture<Boolean>();
        var accepted = new AtomicInteger();
        var hooks = new RatisHooks();
        open.add(hooks);
        hooks.on(Point.START_LOG_WORKER, identity.peerId(), _ -> diskResponds.join());
        hooks.on(Point.ENTRIES_ACCEPTED, identity.peerId(), _ -> accepted.incrementAndGet());
        // Without the wait, the installation ends within this time.
        hooks.on(
                Point.INSTALL_SNAPSHOT,
                identity.peerId(),
                _ -> diskResponds.completeOnTimeout(true, 500, TimeUnit.MILLISECONDS));
        var listener = new RecordingLogListener();
        var log = start(joining(), listener);

        try (var leader = new ScriptedLeader("1-" + UUID.randomUUID(), 1, identity, log.port())) {
            var replies = IntStream.range(0, 200).mapToObj(i -> leader.append(i, "a", -1)).toList();
            await("the entries are accepted").until(() -> accepted.get() == replies.size());
            var installed = get(leader.installSnapshot(1_000, emptySnapshot()));
            diskResponds.complete(true);

            assertThat(installed.getServerReply().getSuccess()).isTrue();
            assertThat(get(replies.getLast()).getServerReply().getSuccess()).isTrue();
            get(leader.append(1_001, "b", 1_001));
            await("the next entry is applied").until(() -> listener.texts().equals(List.of("b")));
        } finally {
            diskResponds.complete(true);
        }
    }

    /// The flight recorder reports each flush with the path that the file had at that time. The
    /// empty path is the group's directory, which holds the renames.
    @Test
    void flushesReceivedSnapshotBeforeItReplacesTheLog() throws IOException {
        var identity = MetadataDirectory.identityOf(directory);
        var group = RaftGroupDirectory.groupPath(directory, identity);
        var listener = new RecordingLogListener();
        var log = start(joining(), listener);
        var events = temporary.resolve("flushes.jfr");

        try (var leader = new ScriptedLeader("1-" + UUID.randomUUID(), 1, identity, log.port());
                var recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
            recording.start();
            get(leader.installSnapshot(1_000, emptySnapshot()));
            await("the snapshot is loaded").until(() -> listener.events().contains("restored"));
            recording.stop();
            recording.dump(events);
        }

        var flushed =
                RecordingFile.readAllEvents(events).stream()
                        .filter(event -> event.getEventType().getName().equals("jdk.FileForce"))
                        .map(event -> Path.of(String.valueOf(event.getString("path"))))
                        .filter(path -> path.startsWith(group))
                        .map(path -> group.relativize(path).toString())
                        .map(path -> path.replaceAll("snapshot-[^/]+", "received"));
        assertThat(flushed).contains("tmp/received/snapshot.1_1000", "tmp/received", "");
    }

    @Test
    void deletesAbandonedSnapshotTransferAtTheNextOneAndAtAStart() {
        var identity = MetadataDirectory.identityOf(directory);
        var log = start(joining(), new RecordingLogListener());

        try (var leader = new ScriptedLeader("1-" + UUID.randomUUID(), 2, identity, log.port());
                var deposed =
                        new ScriptedLeader("2-" + UUID.randomUUID(), 1, identity, log.port())) {
            get(leader.abandonSnapshot(1_000, new byte[10]));
            get(leader.abandonSnapshot(2_000, new byte[10]));
            var reply = deposed.abandonSnapshot(3_000, new byte[10]);
            await("the deposed leader has a response").until(reply::isDone);
        }
        assertThat(snapshotFiles(directory)).containsExactly("snapshot.2_2000");

        var copy = copyWhileRunning();
        log.close();
        assertThat(filesUnder(copy, "snapshot-")).hasSize(1);
        var _ = start(config(copy), new RecordingLogListener());

        assertThat(filesUnder(copy, "snapshot-")).isEmpty();
    }

    @Test
    void keepsItsLogWhenReceivedSnapshotCannotBeFlushed() throws IOException {
        var identity = MetadataDirectory.identityOf(directory);
        var log = start(joining(), new RecordingLogListener());
        var received = RaftGroupDirectory.groupPath(directory, identity).resolve("tmp");
        Files.createSymbolicLink(
                Files.createDirectories(received).resolve("file"), temporary.resolve("no/file"));

        try (var leader = new ScriptedLeader("1-" + UUID.randomUUID(), 1, identity, log.port())) {
            get(leader.append(0, "a", -1));
            var reply = leader.installSnapshot(1_000, emptySnapshot());

            await("the leader has a response").until(reply::isDone);
            assertThat(reply).isCompletedExceptionally();
        }
        assertThat(halts.reasons()).singleElement().asString().contains("cannot store");
        assertThat(log.lastIndex()).isZero();
    }

    @Test
    void restoresItsSnapshotsAfterCrashBetweenTheRenamesOfAnInstallation() throws IOException {
        var log = startLeader(config(directory), new RecordingLogListener());
        var _ = proposeAll(log, "a");
        assertThat(log.snapshot()).isTrue();
        var copy = copyWhileRunning();
        var group = RaftGroupDirectory.groupPath(copy, MetadataDirectory.identityOf(copy));
        FileUtils.move(group.resolve("sm").toFile(), ".tmp" + StringUtils.currentDateTime());
        log.close();

        var listener = new RecordingLogListener();
        var _ = startLeader(config(copy), listener);

        assertThat(listener.events()).startsWith("restored");
        assertThat(listener.texts()).containsExactly("a");
    }

    @Test
    void releasesItsStorageWhenAnEntryFailsDuringTheClose() throws IOException {
        var listener = new RecordingLogListener();
        var log = startLeader(config(directory), listener);
        var applyThread = new CompletableFuture<Thread>();
        var resumed = new CompletableFuture<Boolean>();
        listener.beforeApply(
                () -> {
                    applyThread.complete(Thread.currentThread());
                    resumed.join();
                });
        var _ = log.propose(RecordingLogListener.bytes("boom"));
        var failing = get(applyThread);
        var closed = CompletableFuture.runAsync(log::close, Thread::startVirtualThread);
        try {
            await("Ratis waits for the apply thread").until(() -> isJoiningApplyThread(log));
        } finally {
            resumed.complete(true);
        }

        get(closed);

        assertThat(failing.isAlive()).isFalse();
        assertThat(log.division().getInfo().getLifeCycleState()).isEqualTo(LifeCycle.State.CLOSED);
        var group =
                RaftGroupDirectory.groupPath(directory, MetadataDirectory.identityOf(directory));
        try (var channel =
                FileChannel.open(group.resolve("in_use.lock"), StandardOpenOption.WRITE)) {
            assertThat(channel.tryLock()).isNotNull();
        }
    }

    /// Ratis sets the index at which the apply thread must stop just before it joins the thread.
    private static boolean isJoiningApplyThread(RatisMetadataLog log) {
        try {
            var updater =
                    (Supplier<?>) field(field(log.division(), "state"), "stateMachineUpdater");
            return ((AtomicReference<?>) field(updater.get(), "stopIndex")).get() != null;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Ratis has changed", e);
        }
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        var field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    private static byte[] emptySnapshot() throws IOException {
        var snapshot = new ByteArrayOutputStream();
        new RecordingLogListener().writeSnapshot(snapshot);
        return snapshot.toByteArray();
    }

    @Test
    void closeReturnsWhileTheApplyThreadHangs() throws InterruptedException {
        var listener = new RecordingLogListener();
        var log = startLeader(config(directory), listener);
        var applyThread = new CompletableFuture<Thread>();
        var resumed = new CompletableFuture<Boolean>();
        listener.beforeApply(
                () -> {
                    applyThread.complete(Thread.currentThread());
                    resumed.join();
                });
        var _ = log.propose(RecordingLogListener.bytes("a"));
        var hung = get(applyThread);

        try {
            get(
                    CompletableFuture.runAsync(
                            () -> log.close(Duration.ofMillis(50)), Thread::startVirtualThread));
        } finally {
            resumed.complete(true);
            // It still writes a snapshot.
            hung.join();
        }
    }

    @Test
    void haltsWhenTheLogCannotBeWritten() throws IOException {
        var log = startLeader(config(directory), new RecordingLogListener());
        // The next term starts this segment.
        Files.createSymbolicLink(
                raftFile("log_inprogress_" + (log.lastIndex() + 1)), temporary.resolve("no/file"));

        log.stepDown();

        await("the failure is reported").until(() -> !halts.reasons().isEmpty());
        assertThat(halts.reasons().getFirst()).contains("can no longer be written");
    }

    @Test
    void haltsWhenAnEntryCannotBeApplied() {
        var log = startLeader(config(directory), new RecordingLogListener());

        log.propose(RecordingLogListener.bytes("boom"));

        await("halted").until(() -> !halts.reasons().isEmpty());
        assertThat(halts.reasons().getFirst()).contains("cannot apply metadata at offset");
    }

    @Test
    void haltsWhenARatisThreadDies() {
        var log = startLeader(config(directory), new RecordingLogListener());
        var updater =
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().startsWith(log.peerId().toString()))
                        .filter(thread -> thread.getName().endsWith("StateMachineUpdater"))
                        .findFirst()
                        .orElseThrow();

        updater.getThreadGroup().uncaughtException(updater, new IllegalStateException("expected"));

        assertThat(halts.reasons()).singleElement().asString().contains("died");
    }

    @Test
    void stopsRatisPauseMonitorThread() {
        startLeader(config(directory), new RecordingLogListener());

        await("the pause monitor thread has stopped")
                .until(
                        () ->
                                Thread.getAllStackTraces().keySet().stream()
                                        .noneMatch(
                                                one ->
                                                        one.getName()
                                                                .startsWith("JvmPauseMonitor")));
    }

    @Test
    void applyThreadOfAnIdleQuorumDoesNotPoll() {
        var log = startLeader(config(directory), new RecordingLogListener());

        await("the apply thread sleeps").until(log.applyThread()::isIdle);
    }

    @Test
    void ratisUsesTheAdaptiveTimeouts() {
        var log = startLeader(config(directory), new RecordingLogListener());

        assertThat(log.timeouts().isInstalled()).isTrue();
    }

    @Test
    void firstElectionDoesNotWaitForTheElectionTimeout() {
        var tuning = QuorumConfigFixtures.tuning(3_600_000, QuorumConfig.SnapshotConfig.DEFAULT);

        var log =
                startLeader(
                        QuorumConfigFixtures.with(tuning, config(directory)),
                        new RecordingLogListener());

        assertThat(log.term()).isOne();
    }

    @Test
    void timeoutOfTheFirstElectionGrowsOnASlowMachine() throws ReflectiveOperationException {
        var log = start(joining(), new RecordingLogListener());
        var nextTimeout = log.division().getClass().getDeclaredMethod("getRandomElectionTimeout");
        nextTimeout.setAccessible(true);

        log.timeouts().update(4_000);

        // The configured upper bound is 400 ms.
        await("Ratis chooses a longer timeout")
                .until(
                        () -> (TimeDuration) nextTimeout.invoke(log.division()),
                        timeout -> timeout.toLong(TimeUnit.MILLISECONDS) > 400);
    }

    @Test
    void ratisExpectsTheCertificateOfTheVoterThatItCalls() throws IOException {
        var tls = new RecordingTls();
        var held = MetadataDirectory.open(directory, NODE, null);
        open.add(held);
        var gate =
                new VoterAdmissionGate(
                        held,
                        VoterConnections.of(tls),
                        () -> ClusterImage.EMPTY,
                        _ -> new ImageLookupResult.Unavailable(0, 0),
                        halts);
        open.add(gate);
        var listener = new RecordingLogListener();
        var log = RatisMetadataLog.start(config(directory), held, listener, gate, halts);
        open.add(log);
        await("leader").until(listener::isReady);

        try (var other = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            var next = new ArrayList<>(log.voters());
            next.add(RaftPeerIds.peer("8-" + UUID.randomUUID(), "127.0.0.1", other.getLocalPort()));
            var _ = log.setVoters(log.voters(), next);

            await("a connection accepts only node 8")
                    .until(
                            () ->
                                    tls.expected.stream()
                                            .anyMatch(ids -> ids.test(8) && !ids.test(9)));
        }
    }

    @Test
    void failsWhenPortIsInUse() throws IOException {
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var config =
                    QuorumConfigFixtures.singleVoter(
                            directory, NODE, taken.getLocalPort(), new SimpleMeterRegistry());

            assertThatThrownBy(() -> start(config, new RecordingLogListener()))
                    .isInstanceOf(QuorumException.BindFailed.class)
                    .hasMessageContaining("127.0.0.1:" + taken.getLocalPort());
        }
    }

    @Test
    void deniesAdminCallsOnQuorumPort() throws Exception {
        var log = startLeader(config(directory), new RecordingLogListener());
        var channel =
                NettyChannelBuilder.forAddress("127.0.0.1", log.port()).usePlaintext().build();
        try {
            var admin =
                    org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc.newBlockingStub(channel);

            assertThatThrownBy(
                            () ->
                                    admin.groupList(
                                            org.apache.ratis.proto.RaftProtos.GroupListRequestProto
                                                    .getDefaultInstance()))
                    .hasMessageContaining("PERMISSION_DENIED");
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void rejectsMessageAddressedToAnotherVoter() {
        var log = startLeader(config(directory), new RecordingLogListener());
        var clusterId = MetadataDirectory.identityOf(directory).clusterId();
        var other = new DirectoryIdentity(clusterId, 9, UUID.randomUUID());

        // No other check applies to this request.
        try (var leader = new ScriptedLeader("8-" + UUID.randomUUID(), 1, other, log.port())) {
            assertThatThrownBy(leader::requestElection)
                    .hasMessageContaining("addressed to another voter");
        }
    }

    @Test
    void requestsNoVoteBeforeAnotherVoterHasCheckedThisOne() {
        var requests = new AtomicInteger();
        var hooks = new RatisHooks();
        open.add(hooks);
        var peerId = MetadataDirectory.identityOf(directory).peerId();
        hooks.on(Point.SEND_REQUEST, peerId, _ -> requests.incrementAndGet());
        var log = start(withAbsentVoter(UUID.randomUUID()), new RecordingLogListener());

        await("an election starts").until(log::startPreVoteIfLeaderless);
        await("it has failed, so that another can start").until(log::startPreVoteIfLeaderless);

        assertThat(requests).hasValue(0);
    }

    @Test
    void grantsNoVoteBeforeTheCandidateHasCheckedThisVoter() {
        var directoryId = UUID.randomUUID();
        var log = start(withAbsentVoter(directoryId), new RecordingLogListener());
        var identity = MetadataDirectory.identityOf(directory);

        try (var candidate = new ScriptedLeader("1-" + directoryId, 5, identity, log.port())) {
            assertThatThrownBy(candidate::requestVote).hasMessageContaining("rejected the request");
        }

        assertThat(log.term()).isZero();
    }

    @Test
    void ratisThrowsInsteadOfExitingTheProcess() {
        startLeader(config(directory), new RecordingLogListener());

        assertThatThrownBy(() -> ExitUtils.terminate(1, "expected", NOPLogger.NOP_LOGGER))
                .isInstanceOf(ExitUtils.ExitException.class);
    }

    @Test
    void ratisDoesNotHandleTheUncaughtExceptionsOfOtherThreads() {
        startLeader(config(directory), new RecordingLogListener());

        assertThat(String.valueOf(Thread.getDefaultUncaughtExceptionHandler()))
                .doesNotContain(ExitUtils.class.getName());
    }

    /// Every write to `/dev/full` fails for lack of space.
    @Test
    void reportsVoteThatCannotBeWrittenAndKeepsThePreviousOne() throws IOException {
        var log = startLeader(config(directory), new RecordingLogListener());
        var vote = raftFile(RaftGroupDirectory.VOTE_FILE);
        var before = Files.readString(vote);
        Files.createSymbolicLink(raftFile("raft-meta.tmp"), Path.of("/dev/full"));

        log.stepDown();

        await("the failure is reported").until(() -> !halts.reasons().isEmpty());
        assertThat(halts.reasons().getFirst()).contains("raft-meta", "No space left");
        assertThat(vote).hasContent(before);
        Files.delete(raftFile("raft-meta.tmp"));
    }

    @Test
    void haltsIfAVoteCannotBeWrittenForAnotherReasonThanSpace() throws IOException {
        var log = startLeader(config(directory), new RecordingLogListener());
        Files.createDirectory(raftFile("raft-meta.tmp"));

        log.stepDown();

        await("the failure is reported").until(() -> !halts.reasons().isEmpty());
        assertThat(halts.reasons().getFirst()).contains("raft-meta", "Is a directory");
        Files.delete(raftFile("raft-meta.tmp"));
    }

    @Test
    void storesVotersThatRatisFailedToWrite() throws IOException {
        var listener = new RecordingLogListener();
        var log = startLeader(config(directory), listener);
        Files.createSymbolicLink(raftFile("raft-meta.conf.tmp"), Path.of("/dev/full"));

        log.stepDown();
        await("a second leadership")
                .until(() -> listener.events().stream().filter("ready"::equals).count() == 2);

        var stored = Files.readAllBytes(raftFile(RaftGroupDirectory.VOTERS_FILE));
        assertThat(LogEntryProto.parseFrom(stored).getIndex()).isEqualTo(log.votersIndex());
    }

    private Path raftFile(String name) {
        return RaftGroupDirectory.groupPath(directory, MetadataDirectory.identityOf(directory))
                .resolve("current", name);
    }

    @Test
    void registersAndRemovesMeters() {
        var meters = new SimpleMeterRegistry();
        var config = QuorumConfigFixtures.singleVoter(directory, NODE, 0, meters);
        var peerId = MetadataDirectory.identityOf(directory).peerId();
        MicrometerMetricRegistries.route(peerId, meters);
        var log = startLeader(config, new RecordingLogListener());
        proposeAll(log, "a");

        var syncs = meters.find("ratis.log_worker.syncTime").timer();

        assertThat(syncs).isNotNull();
        assertThat(syncs.count()).isPositive();
        assertThat(meters.find("ratis.server.peerCommitIndex").tag("peer", peerId).gauge())
                .isNotNull();
        log.close();
        assertThat(meters.getMeters()).isEmpty();
        MicrometerMetricRegistries.unroute(peerId);
    }

    private QuorumConfig config(Path of) {
        return QuorumConfigFixtures.singleVoter(of, NODE);
    }

    /// Returns the configuration of a voter that waits until a leader adds it.
    private QuorumConfig joining() {
        var other = new QuorumConfig.Voter(1, UUID.randomUUID(), "127.0.0.1", 9);
        return QuorumConfigFixtures.with(List.of(other), config(directory));
    }

    /// Returns the configuration of two voters. The other one is node 1, and does not run.
    private QuorumConfig withAbsentVoter(UUID directoryId) {
        var own = MetadataDirectory.identityOf(directory).directoryId();
        var voters =
                List.of(
                        new QuorumConfig.Voter(1, directoryId, "127.0.0.1", 9),
                        new QuorumConfig.Voter(NODE, own, "127.0.0.1", 10));
        return QuorumConfigFixtures.with(voters, config(directory));
    }

    private RatisMetadataLog start(QuorumConfig config, RecordingLogListener listener) {
        var held = MetadataDirectory.open(config.directory(), NODE, null);
        open.add(held);
        RaftGroupDirectory.check(held);
        var gate = QuorumConfigFixtures.gate(held, halts);
        open.add(gate);
        var log = RatisMetadataLog.start(config, held, listener, gate, halts);
        open.add(log);
        return log;
    }

    private RatisMetadataLog startLeader(QuorumConfig config, RecordingLogListener listener) {
        var log = start(config, listener);
        await("leader").until(listener::isReady);
        return log;
    }

    private static List<ProposalOutcome> proposeAll(RatisMetadataLog log, String... texts) {
        var stages = new ArrayList<CompletionStage<ProposalOutcome>>();
        for (var text : texts) {
            stages.add(log.propose(RecordingLogListener.bytes(text)));
        }
        return stages.stream().map(QuorumTestNode::get).toList();
    }

    /// Returns a copy of the directory as a killed process would leave it, without a clean close or
    /// final snapshot.
    private Path copyWhileRunning() {
        var copy = temporary.resolve("copy");
        LiveDirectoryCopier.copy(directory, copy);
        return copy;
    }

    private static List<String> segmentFiles(Path directory) {
        return filesUnder(directory, "log_").stream()
                .map(name -> name.replaceAll("(log_\\d+-).*", "$1"))
                .toList();
    }

    /// Returns the complete snapshot files. A snapshot that was being written during the copy ends
    /// in `.tmp`.
    private static List<String> snapshotFiles(Path directory) {
        return filesUnder(directory, "snapshot.").stream()
                .filter(name -> !name.endsWith(".md5") && !name.endsWith(".tmp"))
                .toList();
    }

    private static List<String> filesUnder(Path directory, String prefix) {
        try (var files = Files.walk(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith(prefix))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Records which nodes each outgoing connection would accept. It has no certificates.
    private static final class RecordingTls implements QuorumTls {
        private final List<IntPredicate> expected = new CopyOnWriteArrayList<>();

        @Override
        public SSLContext newClientContext(IntPredicate isExpected) {
            expected.add(isExpected);
            try {
                return SSLContext.getDefault();
            } catch (NoSuchAlgorithmException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public boolean acceptsPlaintext() {
            return false;
        }

        @Override
        public boolean connectsInPlaintext() {
            return false;
        }

        @Override
        public int handshakeTimeoutMs() {
            return 60_000;
        }

        @Override
        public SSLEngine newServerEngine() {
            throw new UnsupportedOperationException();
        }

        @Override
        public int nodeId(SSLSession session) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void onRefused(InetSocketAddress peer, Refusal refusal) {}
    }
}
