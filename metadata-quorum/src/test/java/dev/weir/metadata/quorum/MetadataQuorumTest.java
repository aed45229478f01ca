// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.ControllerSettings;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.log.ProposalOutcome;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.watch.ImageWatchEvent;

import org.apache.ratis.util.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/// Tests a single-voter [MetadataQuorum] with real Ratis storage: commands, restarts, history,
/// watches and broker sessions.
@Execution(ExecutionMode.CONCURRENT)
class MetadataQuorumTest {

    @TempDir private Path temporary;

    private final List<QuorumTestNode> running = new ArrayList<>();
    private Path directory;

    @BeforeEach
    void formatDirectory() {
        directory = temporary.resolve("quorum");
        MetadataQuorum.format(directory, UUID.randomUUID(), QuorumTestNode.NODE);
    }

    @AfterEach
    void closeAndAssertNoHalt() {
        running.forEach(QuorumTestNode::close);
        assertThat(running).allSatisfy(node -> assertThat(node.halts()).isEmpty());
    }

    @Test
    void topicIsInImageWhenCreateCompletes() {
        var node = start(directory).withBroker();

        var offset = node.createTopic("orders");

        assertThat(node.topics()).containsExactly("orders");
        assertThat(node.quorum().image().offset()).isEqualTo(offset);
        var status = node.quorum().status();
        assertThat(status.role()).isEqualTo(QuorumStatus.Role.LEADER);
        assertThat(status.leaderId()).hasValue(QuorumTestNode.NODE);
        assertThat(status.isHealthy()).isTrue();
        assertThat(status.metadataOffset()).isEqualTo(offset);
        assertThat(status.commitIndex()).isGreaterThanOrEqualTo(offset);
        assertThat(status.voters()).hasSize(1);
        assertThat(status.voters().getFirst().address())
                .isEqualTo("127.0.0.1:" + node.quorum().port());
    }

    @Test
    void rejectsDuplicateTopicName() {
        var node = start(directory).withBroker();
        node.createTopic("orders");

        var outcome = node.submit(QuorumTestNode.createTopicCommand("orders", 1));

        assertThat(outcome).isInstanceOf(CommandOutcome.Rejected.class);
        assertThat(((CommandOutcome.Rejected) outcome).rejection().code())
                .isEqualTo(CommandRejection.Code.TOPIC_EXISTS);
    }

    @Test
    void hasTheSameImageAfterAKillAndAfterACleanStop() {
        var first = start(directory).withBroker();
        first.createTopic("a");
        first.createTopic("b");
        var before = first.quorum().image();
        var killed = kill(first);

        var second = start(killed);
        assertThat(withoutActivation(second, before)).isEqualTo(before);
        second.close();

        var third = start(killed);
        assertThat(third.topics()).containsExactly("a", "b");
        assertThat(third.quorum().history().imageAt(before.offset()))
                .isEqualTo(new ImageLookupResult.Found(before));
    }

    @Test
    void changeKeepsItsTimeWhenALostHistoryIsReplayed() throws IOException {
        var first = start(directory).withBroker();
        long offset = first.createTopic("a");
        long timeMs = timeOfChange(first, offset);
        var killed = kill(first);
        FileUtils.deleteFully(killed.resolve("history"));

        var second = start(killed);

        assertThat(timeOfChange(second, offset)).isEqualTo(timeMs);
    }

    private static long timeOfChange(QuorumTestNode node, long offset) {
        return node.quorum()
                .history()
                .changes(offset + 1, 1, change -> Optional.of(change.timeMs()))
                .getFirst();
    }

    @Test
    void historySurvivesKillPurgeAndRestart() throws IOException {
        // Use 16 KiB segments and a snapshot every 20 entries, so that the log is purged.
        var tuning =
                QuorumConfigFixtures.tuning(
                        new QuorumConfig.SnapshotConfig(20, 1, 3_600_000, 16 << 10));
        var first =
                start(QuorumConfigFixtures.with(tuning, QuorumTestNode.config(directory)))
                        .withBroker();
        var atA = first.createTopic("a");
        var images = new ArrayList<ClusterImage>();
        for (var i = 0; i < 60; i++) {
            first.committed(QuorumTestNode.createTopicCommand("t" + i, 40));
            images.add(first.quorum().image());
        }
        await("purged").until(() -> !logFiles(directory).contains("log_0-"));
        var killed = kill(first);

        var second = start(QuorumConfigFixtures.with(tuning, QuorumTestNode.config(killed)));

        var history = second.quorum().history();
        assertThat(found(history.imageAt(atA - 1)).topics().topic("a")).isEmpty();
        assertThat(found(history.imageAt(atA)).topics().topic("a")).isPresent();
        assertThat(images)
                .allSatisfy(
                        image ->
                                assertThat(history.imageAt(image.offset()))
                                        .isEqualTo(new ImageLookupResult.Found(image)));
        assertThat(history.imageAt(Long.MAX_VALUE))
                .isEqualTo(new ImageLookupResult.Unavailable(0, second.quorum().image().offset()));
    }

    @Test
    void watchReportsTopicCreation() {
        var node = start(directory).withBroker();
        var watch = node.quorum().watch(OptionalLong.empty(), () -> {});
        var before = watch.poll();

        var offset = node.createTopic("orders");

        assertThat(before).containsInstanceOf(ImageWatchEvent.Snapshot.class);
        var seen = new ArrayList<Long>();
        for (var event = watch.poll(); event.isPresent(); event = watch.poll()) {
            var delta = (ImageWatchEvent.Delta) event.get();
            if (!delta.delta().createdTopics().isEmpty()) {
                seen.add(delta.delta().offset());
            }
        }
        assertThat(seen).containsExactly(offset);
    }

    @Test
    void skipsBatchOfEarlierActivationAndStaysActive() {
        start(directory).close();
        var node = start(directory).withBroker();
        var image = node.quorum().image();
        var stale =
                new MetadataBatch(
                        image.activation().activationId() - 1,
                        1,
                        List.of(new FeatureLevelSet("stale", 1)));

        var outcome =
                QuorumTestNode.get(node.quorum().log().propose(MetadataBatchCodec.encode(stale)));

        assertThat(outcome).isInstanceOf(ProposalOutcome.Skipped.class);
        assertThat(node.quorum().image().features()).doesNotContainKey("stale");
        node.createTopic("orders");
        assertThat(node.topics()).containsExactly("orders");
    }

    @Test
    void fencesBrokerWithoutHeartbeats() {
        var settings =
                new ControllerSettings(700, 50, 50, 512, 16 << 20, 1_024, 1, 100, 1_000, true);
        var config = QuorumTestNode.config(directory);
        var node =
                start(QuorumConfigFixtures.with(QuorumConfigFixtures.tuning(settings), config))
                        .withBroker();

        node.stopHeartbeats();

        await("fenced").until(() -> isFenced(node));
    }

    @Test
    void fencesBrokerWhenStreamClosesAndConnectionIsRefused() {
        var node = start(directory).withBroker();

        node.stopHeartbeats();
        node.session().close();

        await("fenced").until(() -> isFenced(node));
    }

    @Test
    void sessionSurvivesControllerReactivation() throws Exception {
        var node = start(directory).withBroker();
        var activation = node.quorum().image().activation().activationId();

        node.quorum().stepDown();
        await("the controller is active again")
                .until(
                        () ->
                                node.quorum().image().activation().activationId() > activation
                                        && node.quorum().status().isActiveController());

        node.createTopic("orders");
        assertThat(isFenced(node)).isFalse();
    }

    @Test
    void closeCompletesAllPendingCommands() {
        var node = start(directory).withBroker();
        var outcomes = new ArrayList<CommandOutcome>();
        var stages = new ArrayList<CompletionStage<CommandOutcome>>();
        for (var i = 0; i < 200; i++) {
            stages.add(
                    node.quorum()
                            .gateway()
                            .submit(
                                    QuorumTestNode.createTopicCommand("t" + i, 1),
                                    Duration.ofSeconds(10)));
        }

        node.close();

        stages.forEach(stage -> outcomes.add(QuorumTestNode.get(stage)));
        var created = outcomes.stream().filter(CommandOutcome.Committed.class::isInstance).count();
        assertThat(node.topics()).hasSizeGreaterThanOrEqualTo((int) created);
        assertThat(
                        QuorumTestNode.get(
                                node.quorum()
                                        .gateway()
                                        .submit(
                                                QuorumTestNode.createTopicCommand("late", 1),
                                                Duration.ofSeconds(1))))
                .isInstanceOf(CommandOutcome.NotController.class);
    }

    private QuorumTestNode start(Path from) {
        return start(QuorumTestNode.config(from));
    }

    private QuorumTestNode start(QuorumConfig config) {
        var node = QuorumTestNode.start(config);
        running.add(node);
        return node;
    }

    /// Returns a copy of the directory as a killed process would leave it, without a clean close or
    /// final snapshot, and stops the node.
    private Path kill(QuorumTestNode node) {
        var copy = temporary.resolve("killed");
        LiveDirectoryCopier.copy(directory, copy);
        node.close();
        return copy;
    }

    private static boolean isFenced(QuorumTestNode node) {
        return node.quorum().image().brokers().broker(QuorumTestNode.NODE).orElseThrow().isFenced();
    }

    /// Returns the node's image at the offset of `before`, which excludes the activation after the
    /// restart.
    private static ClusterImage withoutActivation(QuorumTestNode node, ClusterImage before) {
        return found(node.quorum().history().imageAt(before.offset()));
    }

    private static ClusterImage found(ImageLookupResult at) {
        return ((ImageLookupResult.Found) at).image();
    }

    private static List<String> logFiles(Path directory) {
        try (var files = Files.walk(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("log_"))
                    .map(name -> name.replaceAll("(log_\\d+-).*", "$1"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
