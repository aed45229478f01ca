// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import dev.weir.common.Endpoint;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandOutcome.Committed;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.testkit.Await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// An in-process quorum node for tests, optionally with a fake broker that registers and sends
/// heartbeats.
final class QuorumTestNode implements AutoCloseable {

    static final int NODE = 1;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final MetadataQuorum quorum;
    private final RecordingHaltCallback halts;
    private final UUID incarnation = UUID.randomUUID();
    private final ScheduledExecutorService heartbeats =
            Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());
    private BrokerSession session;

    private QuorumTestNode(MetadataQuorum quorum, RecordingHaltCallback halts) {
        this.quorum = quorum;
        this.halts = halts;
    }

    static QuorumConfig config(Path directory) {
        return QuorumConfigFixtures.singleVoter(directory, NODE);
    }

    /// Starts a node and waits until its controller is active.
    static QuorumTestNode start(QuorumConfig config) {
        var node = startWithoutController(config);
        await("active").until(() -> node.quorum.status().isActiveController());
        return node;
    }

    static QuorumTestNode startWithoutController(QuorumConfig config) {
        var halts = new RecordingHaltCallback();
        return new QuorumTestNode(MetadataQuorum.start(config, ConfigKeys::validate, halts), halts);
    }

    MetadataQuorum quorum() {
        return quorum;
    }

    List<String> halts() {
        return halts.reasons();
    }

    /// Registers a broker and waits until it is unfenced. The broker sends heartbeats until the
    /// node is closed.
    QuorumTestNode withBroker() {
        var nodeId = quorum.identity().nodeId();
        var response = committed(new ControllerCommand.GetRegistration(nodeId));
        var current = (CommandResult.CurrentRegistration) response.result();
        var registered =
                committed(
                        new ControllerCommand.RegisterBroker(
                                nodeId,
                                incarnation,
                                current.registrationNumber(),
                                new Endpoint("127.0.0." + nodeId, 9),
                                new Endpoint("127.0.0." + nodeId, 9),
                                Optional.empty(),
                                List.of(quorum.identity().directoryId()),
                                1,
                                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                                true,
                                List.of(),
                                List.of(),
                                List.of(),
                                List.of(),
                                List.of()));
        session = quorum.gateway().openSession(nodeId, incarnation);
        heartbeats.scheduleWithFixedDelay(
                () -> session.heartbeat(Heartbeat.of(quorum.image().offset(), 0)),
                0,
                100,
                TimeUnit.MILLISECONDS);
        get(quorum.imageAtLeast(registered.metadataOffset()));
        await("unfenced")
                .until(
                        () ->
                                quorum.image().brokers().broker(nodeId).stream()
                                        .anyMatch(broker -> !broker.isFenced()));
        return this;
    }

    BrokerSession session() {
        return session;
    }

    void stopHeartbeats() {
        heartbeats.shutdownNow();
    }

    /// Creates a topic with one partition.
    ///
    /// @return the metadata offset from which the topic exists
    long createTopic(String name) {
        return committed(createTopicCommand(name, 1)).metadataOffset();
    }

    static ControllerCommand createTopicCommand(String name, int partitions) {
        return new ControllerCommand.CreateTopic(
                UUID.randomUUID(),
                name,
                OptionalInt.of(partitions),
                OptionalInt.of(1),
                new TreeMap<>(),
                false,
                false);
    }

    CommandOutcome submit(ControllerCommand command) {
        return get(quorum.gateway().submit(command, TIMEOUT));
    }

    Committed committed(ControllerCommand command) {
        return switch (submit(command)) {
            case Committed committed -> committed;
            case CommandOutcome.Rejected rejected -> throw new AssertionError(rejected);
            case CommandOutcome.NotController notController ->
                    throw new AssertionError(notController);
            case CommandOutcome.Unknown unknown -> throw new AssertionError(unknown);
        };
    }

    List<String> topics() {
        return quorum.image().topics().all().stream().map(topic -> topic.name()).sorted().toList();
    }

    @Override
    public void close() {
        heartbeats.shutdownNow();
        quorum.close();
    }

    /// Waits for a result, and fails the test if there is none.
    static <T> T get(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().get(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
