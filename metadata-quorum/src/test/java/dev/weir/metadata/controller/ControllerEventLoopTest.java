// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.ConfigValidator;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.controller.core.ControllerSettings;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.log.MetadataLog;
import dev.weir.metadata.log.ProposalOutcome;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataChangeAuthor;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Tests the mailbox, deadlines and failure handling of [ControllerEventLoop] on a metadata log
/// that the test commits manually.
class ControllerEventLoopTest {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final long TERM = 5;

    private final ManualCommitLog log = new ManualCommitLog();
    private final List<String> halts = new CopyOnWriteArrayList<>();
    private ControllerEventLoop loop = loop(ConfigKeys::validate);

    @AfterEach
    void closeLoop() {
        loop.close();
    }

    @Test
    void rejectsCommandsWhenMailboxIsFull() {
        for (var i = 0; i < ControllerEventLoop.MAX_QUEUED_COMMANDS; i++) {
            assertThat(loop.submit(command("1"), LONG).toCompletableFuture()).isNotDone();
        }

        var rejected = loop.submit(command("1"), LONG).toCompletableFuture().getNow(null);

        assertThat(rejected).isInstanceOf(CommandOutcome.Rejected.class);
        assertThat(((CommandOutcome.Rejected) rejected).rejection().code())
                .isEqualTo(CommandRejection.Code.BUSY);
    }

    @Test
    void userCannotFillTheQueueAndRegainsItsShare() throws Exception {
        var heavy = new ControllerCommand.Attributed(command("1"), user("heavy"));
        for (var i = 0; i < ControllerEventLoop.MAX_QUEUED_COMMANDS; i++) {
            var _ = loop.submit(heavy, LONG);
        }

        var light =
                loop.submit(new ControllerCommand.Attributed(command("1"), user("light")), LONG);
        loop.start(log, null);

        assertThat(get(light)).isInstanceOf(CommandOutcome.NotController.class);
        assertThat(get(loop.submit(heavy, LONG))).isInstanceOf(CommandOutcome.NotController.class);
    }

    private static MetadataChangeAuthor user(String name) {
        return new MetadataChangeAuthor(name, "10.0.0.1", "kafka", MetadataChangeAuthor.Kind.USER);
    }

    @Test
    void acceptsCommandsAfterMailboxDrains() throws Exception {
        var futures = new ArrayList<CompletionStage<CommandOutcome>>();
        for (var i = 0; i < ControllerEventLoop.MAX_QUEUED_COMMANDS; i++) {
            futures.add(loop.submit(command("1"), LONG));
        }

        loop.start(log, null);

        for (var future : futures) {
            assertThat(get(future)).isEqualTo(new CommandOutcome.NotController(OptionalInt.of(3)));
        }
        assertThat(get(loop.submit(command("1"), LONG)))
                .isInstanceOf(CommandOutcome.NotController.class);
    }

    @Test
    void repliesOnlyAfterBatchIsApplied() throws Exception {
        activate();
        var future = loop.submit(command("7"), LONG).toCompletableFuture();

        var proposed = log.next();
        assertThat(future).isNotDone();
        log.commit(proposed);

        assertThat(get(future)).isInstanceOf(CommandOutcome.Committed.class);
        assertThat(((CommandOutcome.Committed) get(future)).metadataOffset())
                .isEqualTo(log.image.offset());
    }

    @Test
    void repliesUnknownWhenDeadlinePassesAfterProposal() throws Exception {
        activate();

        var future = loop.submit(command("7"), Duration.ofMillis(30));

        log.next();
        assertThat(get(future)).isInstanceOf(CommandOutcome.Unknown.class);
    }

    @Test
    void rejectsCommandThatExpiredInMailbox() throws Exception {
        var future = loop.submit(command("7"), Duration.ZERO);

        activate();

        assertThat(get(future)).isInstanceOf(CommandOutcome.Rejected.class);
        assertThat(log.proposals).isEmpty();
    }

    @Test
    void activatesAgainAfterAFailedProposal() throws Exception {
        activate();
        var future = loop.submit(command("7"), LONG);

        log.next().outcome.complete(new ProposalOutcome.Unknown("no majority"));

        assertThat(get(future)).isInstanceOf(CommandOutcome.Unknown.class);
        var again = log.next();
        assertThat(MetadataBatchCodec.decode(again.bytes).isActivation()).isTrue();
        log.commit(again);
        commitUntilIdle();
        var second = loop.submit(command("8"), LONG);
        log.commit(log.next());
        assertThat(get(second)).isInstanceOf(CommandOutcome.Committed.class);
    }

    @Test
    void repliesUnknownToInFlightCommandsOnLeadershipLoss() throws Exception {
        activate();
        var future = loop.submit(command("7"), LONG);
        log.next();

        loop.onLeadershipLost();

        assertThat(get(future)).isInstanceOf(CommandOutcome.Unknown.class);
        assertThat(get(loop.submit(command("8"), LONG)))
                .isInstanceOf(CommandOutcome.NotController.class);
    }

    @Test
    void haltsAndFailsPendingCommandsWhenDecisionThrows() throws Exception {
        loop =
                loop(
                        (scope, key, value) -> {
                            throw new IllegalStateException("broken");
                        });
        activate();

        var future = loop.submit(command("7"), LONG);

        assertThat(get(future)).isInstanceOf(CommandOutcome.Unknown.class);
        assertThat(halts).containsExactly("the controller failed with an internal error");
    }

    @Test
    void commandBacklogDoesNotFenceHeartbeatingBroker() throws Exception {
        loop =
                loop(
                        (scope, key, value) -> {
                            LockSupport.parkNanos(3_000_000);
                            return ConfigKeys.validate(scope, key, value);
                        });
        var incarnation = new UUID(1, 1);
        log.image = withBroker(incarnation);
        loop.start(log, null);
        var session = loop.openSession(1, incarnation);
        loop.onLeaderReady(TERM, log.image);
        commitUntilIdle();

        // Queue more work than fits in one session timeout.
        var futures = new ArrayList<CompletionStage<CommandOutcome>>();
        for (var i = 0; i < 1_000; i++) {
            futures.add(loop.submit(validateOnlyCommand("7"), LONG));
        }
        while (!futures.getLast().toCompletableFuture().isDone()) {
            session.heartbeat(Heartbeat.of(log.image.offset(), 0));
            LockSupport.parkNanos(50_000_000);
        }

        assertThat(get(futures.getLast())).isInstanceOf(CommandOutcome.Committed.class);
        assertThat(log.proposals).isEmpty();
    }

    @Test
    void doesNotFenceBrokersDuringNetworkStall() throws Exception {
        var quick =
                new ControllerSettings(200, 10, 50, 512, 16 << 20, 1_024, 1, 2_000, 10_000, true);
        loop = loop(quick, ConfigKeys::validate);
        var networkStallMs = new AtomicLong(1_000);
        loop.setNetworkStallSupplier(networkStallMs::get);
        var incarnation = new UUID(1, 1);
        log.image = withBroker(incarnation);
        loop.start(log, null);
        loop.openSession(1, incarnation);
        loop.onLeaderReady(TERM, log.image);
        commitUntilIdle();

        assertThat(log.proposals.poll(600, TimeUnit.MILLISECONDS)).isNull();

        networkStallMs.set(0);
        var fenced = MetadataBatchCodec.decode(log.next().bytes);
        assertThat(fenced.toString()).contains("BrokerFenced[nodeId=1");
    }

    private static ClusterImage withBroker(UUID incarnation) {
        var registration =
                new BrokerRegistration(
                        1,
                        incarnation,
                        1,
                        new Endpoint("127.0.0.1", 1),
                        new Endpoint("127.0.0.1", 2),
                        Optional.empty(),
                        List.of(new UUID(2, 1)),
                        1,
                        1);
        return ClusterImage.EMPTY.with(
                List.of(new BrokerRegistered(registration), new BrokerUnfenced(1, 1)));
    }

    @Test
    void closeFailsPendingCommands() throws Exception {
        activate();
        var proposed = loop.submit(command("7"), LONG);
        log.next();

        loop.close();

        assertThat(get(proposed)).isInstanceOf(CommandOutcome.Unknown.class);
        assertThat(get(loop.submit(command("8"), LONG)))
                .isInstanceOf(CommandOutcome.NotController.class);
    }

    private ControllerEventLoop loop(ConfigValidator validator) {
        return loop(ControllerSettings.DEFAULT, validator);
    }

    private ControllerEventLoop loop(ControllerSettings settings, ConfigValidator validator) {
        return new ControllerEventLoop(
                settings, validator, endpoint -> false, (reason, cause) -> halts.add(reason), 1);
    }

    private void activate() throws InterruptedException {
        loop.start(log, null);
        loop.onLeaderReady(TERM, ClusterImage.EMPTY);
        commitUntilIdle();
    }

    /// Commits the activation and all batches that the controller proposes on its own.
    private void commitUntilIdle() throws InterruptedException {
        // The first response may arrive before the batches that the controller proposes after
        // activation.
        commitUntilReplied();
        commitUntilReplied();
    }

    private void commitUntilReplied() throws InterruptedException {
        var idle =
                loop.submit(new ControllerCommand.GetRegistration(1), LONG).toCompletableFuture();
        while (!idle.isDone()) {
            var proposal = log.proposals.poll(5, TimeUnit.MILLISECONDS);
            if (proposal != null) {
                log.commit(proposal);
            }
        }
    }

    private static ControllerCommand command(String segmentMs) {
        return command(segmentMs, false);
    }

    private static ControllerCommand validateOnlyCommand(String segmentMs) {
        return command(segmentMs, true);
    }

    private static ControllerCommand command(String segmentMs, boolean validateOnly) {
        return new ControllerCommand.AlterConfigs(
                new ConfigTarget.OfScope(new ConfigScope.Cluster()),
                new TreeMap<>(Map.of("segment.ms", Optional.of(segmentMs))),
                validateOnly);
    }

    private static CommandOutcome get(CompletionStage<CommandOutcome> stage) throws Exception {
        return stage.toCompletableFuture().get(20, TimeUnit.SECONDS);
    }

    /// A metadata log that commits a batch only when the test calls `commit`.
    private final class ManualCommitLog implements MetadataLog {

        private final BlockingQueue<Proposal> proposals = new LinkedBlockingQueue<>();
        private ClusterImage image = ClusterImage.EMPTY;

        @Override
        public CompletionStage<ProposalOutcome> propose(byte[] batch) {
            var proposal = new Proposal(batch, new CompletableFuture<>());
            proposals.add(proposal);
            return proposal.outcome;
        }

        @Override
        public OptionalInt leaderHint() {
            return OptionalInt.of(3);
        }

        private Proposal next() throws InterruptedException {
            var next = proposals.poll(20, TimeUnit.SECONDS);
            assertThat(next).isNotNull();
            return next;
        }

        private void commit(Proposal proposal) {
            var batch = MetadataBatchCodec.decode(proposal.bytes);
            var index = image.offset() + 1;
            var result = (ApplyResult.Applied) image.apply(batch, TERM, index);
            image = result.image();
            loop.onApplied(TERM, index, batch, result);
            proposal.outcome.complete(new ProposalOutcome.Applied(index));
        }
    }

    private record Proposal(byte[] bytes, CompletableFuture<ProposalOutcome> outcome) {}
}
