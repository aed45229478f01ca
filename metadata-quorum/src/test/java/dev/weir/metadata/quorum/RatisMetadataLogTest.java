// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.log.ProposalOutcome;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.ExitUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.slf4j.helpers.NOPLogger;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/// Tests [RatisMetadataLog] as a single voter, with a [RecordingLogListener] as its state machine.
@Execution(ExecutionMode.CONCURRENT)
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
    void ratisUsesTheAdaptiveTimeouts() {
        var log = startLeader(config(directory), new RecordingLogListener());

        assertThat(log.timeouts().isInstalled()).isTrue();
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
        var groupId = RaftGroupId.valueOf(MetadataDirectory.identityOf(directory).clusterId());
        var header =
                RaftRpcRequestProto.newBuilder()
                        .setRequestorId(ByteString.copyFromUtf8("8-" + UUID.randomUUID()))
                        .setReplyId(ByteString.copyFromUtf8("9-" + UUID.randomUUID()))
                        .setRaftGroupId(
                                RaftGroupIdProto.newBuilder().setId(groupId.toByteString()));
        var request = RequestVoteRequestProto.newBuilder().setServerRequest(header).build();
        var channel =
                NettyChannelBuilder.forAddress("127.0.0.1", log.port()).usePlaintext().build();
        try {
            var voter = RaftServerProtocolServiceGrpc.newBlockingStub(channel);

            assertThatThrownBy(() -> voter.requestVote(request))
                    .hasMessageContaining("addressed to another voter");
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void ratisThrowsInsteadOfExitingTheProcess() {
        startLeader(config(directory), new RecordingLogListener());

        assertThatThrownBy(() -> ExitUtils.terminate(1, "expected", NOPLogger.NOP_LOGGER))
                .isInstanceOf(ExitUtils.ExitException.class);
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

    private RatisMetadataLog start(QuorumConfig config, RecordingLogListener listener) {
        var held = MetadataDirectory.open(config.directory(), NODE, null);
        open.add(held);
        RaftGroupDirectory.check(held);
        var log =
                RatisMetadataLog.start(
                        config, held, listener, QuorumConfigFixtures.gate(held, halts), halts);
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
}
