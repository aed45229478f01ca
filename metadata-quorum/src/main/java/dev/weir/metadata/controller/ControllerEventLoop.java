// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.controller.core.ActiveController;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.ConfigValidator;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerEffect;
import dev.weir.metadata.controller.core.ControllerEvent;
import dev.weir.metadata.controller.core.ControllerSettings;
import dev.weir.metadata.controller.core.IdentityProbeResult;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.log.MetadataLog;
import dev.weir.metadata.log.ProposalOutcome;
import dev.weir.metadata.record.MetadataBatch;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/// The controller's thread.
///
/// **Threading:** the thread in [#run] owns the [ActiveController] and the callers that wait; every
/// other thread only enqueues.
///
/// **Bound:** [#MAX_QUEUED_COMMANDS] commands wait in the mailbox, more are refused as busy. The
/// log's own events are not refused, because losing one would part the controller from the log;
/// their number is bounded by the proposals in flight, the brokers, and two for a change of
/// leadership.
public final class ControllerEventLoop implements ControllerGateway, AutoCloseable {

    /// Commands in the mailbox. The core bounds those it has taken out of it.
    public static final int MAX_QUEUED_COMMANDS = 1_024;

    private static final Logger LOG = LoggerFactory.getLogger(ControllerEventLoop.class);
    private static final long STANDBY_WAIT_NS = TimeUnit.HOURS.toNanos(1);

    /// Brokers send a heartbeat twice a second.
    private static final long MAX_NETWORK_STALL_MS = 500;

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(5);

    private static final CommandOutcome STOPPED =
            new CommandOutcome.Unknown("the controller stopped");

    private final LinkedBlockingQueue<Runnable> mailbox = new LinkedBlockingQueue<>();
    private final AtomicInteger commandsInMailbox = new AtomicInteger();
    private final ActiveController controller;
    private final int nodeId;
    private final long tickMs;
    private final BrokerProbe probe;
    private final HaltCallback halt;
    private final PendingCommands pendingCommands = new PendingCommands();
    private final HeartbeatStreamRegistry sessions =
            new HeartbeatStreamRegistry(mailbox::add, this::handle);
    private final Thread thread;

    private @Nullable MetadataLog log;
    private @Nullable VoterSet voters;

    /// Offset of the newest image the controller was told of.
    private volatile long offset;

    private volatile LongSupplier networkStallMs = () -> 0;
    private volatile Set<Integer> successors = Set.of();
    private volatile IdentityProbe identityProbe;
    private volatile @Nullable RejectedRegistration lastRejection;
    private volatile boolean isActive;
    private volatile long toleratedWorkMs;
    private volatile boolean isStopped;

    /// Whether the log's entries concern the controller: between a "ready" and a "lost".
    private volatile boolean isLeading;

    /// @param settings the core's times and limits
    /// @param configValidator the configuration keys that exist
    /// @param probe how to find out about brokers that went silent
    /// @param halt called when the core breaks an invariant
    /// @param nodeId this node
    public ControllerEventLoop(
            ControllerSettings settings,
            ConfigValidator configValidator,
            BrokerProbe probe,
            HaltCallback halt,
            int nodeId) {
        this.controller = new ActiveController(settings, configValidator);
        this.nodeId = nodeId;
        this.tickMs = settings.tickMs();
        this.probe = probe;
        this.identityProbe =
                endpoint ->
                        probe.isRefused(endpoint)
                                ? new IdentityProbeResult.None()
                                : new IdentityProbeResult.Unknown();
        this.halt = halt;
        this.thread = new Thread(this::run, "weir-controller-" + nodeId);
        this.thread.setDaemon(true);
    }

    /// Begins to work through the mailbox. Once.
    ///
    /// @param metadataLog where proposals go
    /// @param voterSet who votes on them; null where that never changes
    public void start(MetadataLog metadataLog, @Nullable VoterSet voterSet) {
        log = metadataLog;
        voters = voterSet;
        thread.start();
    }

    /// @param supplier how long the threads that bring heartbeats have been standing still, on a
    ///   disk that hangs for example. Meanwhile no tick comes, so that nobody is taken for silent:
    ///   the core gives all brokers the time that a tick is late. Asked by this loop's thread.
    public void setNetworkStallSupplier(LongSupplier supplier) {
        networkStallMs = supplier;
    }

    /// Sets how the controller asks an endpoint for its process. Until this is called, it can only
    /// find out that a connection is refused. Thread-safe.
    public void setIdentityProbe(IdentityProbe newProbe) {
        identityProbe = newProbe;
    }

    /// Returns the registration that this node's controller rejected last. Thread-safe.
    public Optional<RejectedRegistration> lastRejection() {
        return Optional.ofNullable(lastRejection);
    }

    /// Returns the nodes to which this one should hand the controller role, as of the last tick.
    /// The set is empty unless this node is the controller and is stuck in garbage collection.
    public Set<Integer> successors() {
        return isActive ? successors : Set.of();
    }

    /// Returns how long this node's work may wait before the node is slow compared with the other
    /// brokers, as of the last tick. It is 0 if the others are fast or unknown.
    public long toleratedWorkMs() {
        return toleratedWorkMs;
    }

    /// Whether this node's controller decides.
    public boolean isActive() {
        return isActive;
    }

    /// This node leads and has applied everything of earlier terms. Apply thread.
    public void onLeaderReady(long term, ClusterImage applied) {
        isLeading = true;
        mailbox.add(
                () -> {
                    offset = applied.offset();
                    handle(new ControllerEvent.BecameLeader(term, applied));
                    sessions.onBecameLeader();
                });
    }

    /// This node does not lead any longer. Any thread.
    public void onLeadershipLost() {
        isLeading = false;
        mailbox.add(
                () -> {
                    sessions.onLostLeadership();
                    toleratedWorkMs = 0;
                    successors = Set.of();
                    handle(new ControllerEvent.LostLeadership());
                });
    }

    /// An entry was applied or skipped. Apply thread, in log order.
    public void onApplied(long term, long index, MetadataBatch batch, ApplyResult result) {
        if (isLeading) {
            mailbox.add(
                    () -> {
                        if (result instanceof ApplyResult.Applied) {
                            offset = index;
                        }
                        handle(new ControllerEvent.EntryApplied(term, index, batch, result));
                    });
        }
    }

    @Override
    public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
        var future = new CompletableFuture<CommandOutcome>();
        if (isStopped) {
            future.complete(new CommandOutcome.NotController(OptionalInt.empty()));
            return future;
        }
        if (commandsInMailbox.incrementAndGet() > MAX_QUEUED_COMMANDS) {
            commandsInMailbox.decrementAndGet();
            future.complete(
                    new CommandOutcome.Rejected(
                            new CommandRejection(
                                    CommandRejection.Code.BUSY, "the controller's mailbox is full"),
                            offset));
            return future;
        }
        var deadlineNs = System.nanoTime() + timeout.toNanos();
        mailbox.add(new QueuedCommand(command, deadlineNs, future));
        if (isStopped) {
            // The loop may have emptied its mailbox just before; nobody else would answer.
            future.complete(STOPPED);
        }
        return future;
    }

    private void receive(QueuedCommand queued) {
        commandsInMailbox.decrementAndGet();
        var future = queued.future;
        if (System.nanoTime() - queued.deadlineNs >= 0) {
            future.complete(
                    new CommandOutcome.Rejected(
                            new CommandRejection(
                                    CommandRejection.Code.BUSY,
                                    "the deadline passed in the mailbox"),
                            offset));
            return;
        }
        var commandId = pendingCommands.add(future, queued.deadlineNs);
        if (queued.command instanceof ControllerCommand.VoterCommand change) {
            changeVoters(commandId, change);
            return;
        }
        handle(new ControllerEvent.CommandReceived(commandId, queued.command));
    }

    /// Who votes is no record, so the core has no part in it.
    private void changeVoters(long commandId, ControllerCommand.VoterCommand change) {
        var set = voters;
        if (set == null || !isActive) {
            pendingCommands.complete(
                    commandId, new CommandOutcome.NotController(metadataLog().leaderHint()));
            return;
        }
        set.change(change)
                .thenAccept(
                        outcome -> mailbox.add(() -> pendingCommands.complete(commandId, outcome)));
    }

    @Override
    public BrokerSession openSession(int nodeId, UUID incarnation) {
        return sessions.open(nodeId, incarnation);
    }

    private void enqueue(ControllerEvent event) {
        mailbox.add(() -> handle(event));
    }

    private void run() {
        var nextTickNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(tickMs);
        try {
            while (!isStopped) {
                if (controller.isStandby()) {
                    // No tick is due, so that a node that leads nothing wakes for nothing.
                    nextTickNs = System.nanoTime() + STANDBY_WAIT_NS;
                }
                var waitNs = pendingCommands.nextDeadlineNs(nextTickNs);
                var work = mailbox.poll(waitNs - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (controller.isStandby()) {
                    nextTickNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(tickMs);
                }
                if (work != null) {
                    work.run();
                }
                var nowNs = System.nanoTime();
                pendingCommands.expire(nowNs);
                if (nowNs - nextTickNs >= 0) {
                    if (networkStallMs.getAsLong() < MAX_NETWORK_STALL_MS) {
                        sessions.drain();
                        handle(new ControllerEvent.Tick());
                        successors = controller.successorsOf(nodeId);
                        toleratedWorkMs = controller.toleratedWorkMs(nodeId);
                    }
                    nextTickNs = nowNs + TimeUnit.MILLISECONDS.toNanos(tickMs);
                }
            }
        } catch (InterruptedException e) {
            // Only close interrupts.
            Thread.currentThread().interrupt();
        } catch (RuntimeException | Error e) {
            halt.halt("the controller broke an invariant", e);
        } finally {
            stop();
        }
    }

    private void stop() {
        isStopped = true;
        isActive = false;
        pendingCommands.failAll(STOPPED);
        for (var work = mailbox.poll(); work != null; work = mailbox.poll()) {
            if (work instanceof QueuedCommand queued) {
                queued.future.complete(STOPPED);
            }
        }
    }

    private void handle(ControllerEvent event) {
        var nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        for (var effect : controller.handle(event, nowMs)) {
            execute(effect);
        }
        isActive = controller.isActive();
    }

    private void execute(ControllerEffect effect) {
        switch (effect) {
            case ControllerEffect.Propose propose -> propose(propose);
            case ControllerEffect.Reply reply ->
                    pendingCommands.complete(reply.commandId(), withHint(reply.outcome()));
            case ControllerEffect.Activated activated ->
                    LOG.info(
                            "active controller: term={} activationId={}",
                            activated.term(),
                            activated.activationId());
            case ControllerEffect.Deactivated renounced ->
                    LOG.info("controller activation given up: {}", renounced.reason());
            case ControllerEffect.SessionEnded(var nodeId, var incarnation, var cause) ->
                    LOG.info(
                            "broker {} counts as gone, {}: incarnation={}",
                            nodeId,
                            switch (cause) {
                                case REFUSED -> "its port refuses";
                                case TIMED_OUT -> "it was silent for the session timeout";
                            },
                            incarnation);
            case ControllerEffect.Probe target -> probe(target);
            case ControllerEffect.Identify target -> identify(target);
            case ControllerEffect.RegistrationRejected(var rejectedId, var rejection) -> {
                LOG.warn("Rejected a registration as node {}: {}", rejectedId, rejection.message());
                lastRejection = new RejectedRegistration(rejectedId, rejection, System.nanoTime());
            }
        }
    }

    private void propose(ControllerEffect.Propose propose) {
        var batch = propose.batch();
        metadataLog()
                .propose(propose.encoded())
                .thenAccept(
                        outcome -> {
                            switch (outcome) {
                                // Told by the log's own entry, which came before this.
                                case ProposalOutcome.Applied _, ProposalOutcome.Skipped _ -> {}
                                case ProposalOutcome.Unknown unknown ->
                                        enqueue(
                                                new ControllerEvent.ProposalFailed(
                                                        batch.activationId(),
                                                        batch.seq(),
                                                        unknown.reason()));
                            }
                        });
    }

    /// The core does not know who leads the quorum.
    private CommandOutcome withHint(CommandOutcome outcome) {
        return outcome instanceof CommandOutcome.NotController
                ? new CommandOutcome.NotController(metadataLog().leaderHint())
                : outcome;
    }

    private void probe(ControllerEffect.Probe target) {
        LOG.info("broker {} has no stream: probing {}", target.nodeId(), target.endpoint());
        Thread.ofVirtual()
                .name("weir-probe-" + target.nodeId())
                .start(
                        () ->
                                enqueue(
                                        new ControllerEvent.ProbeFinished(
                                                target.probeId(),
                                                target.nodeId(),
                                                probe.isRefused(target.endpoint()))));
    }

    private void identify(ControllerEffect.Identify target) {
        Thread.ofVirtual()
                .name("weir-identify")
                .start(
                        () -> {
                            IdentityProbeResult occupant = new IdentityProbeResult.Unknown();
                            try {
                                occupant = identityProbe.identify(target.endpoint());
                            } finally {
                                enqueue(
                                        new ControllerEvent.IdentifyFinished(
                                                target.probeId(), occupant));
                            }
                        });
    }

    private MetadataLog metadataLog() {
        if (log == null) {
            throw new IllegalStateException("not started");
        }
        return log;
    }

    /// Stops the thread; every waiting caller hears [CommandOutcome.Unknown]. Idempotent.
    @Override
    public void close() {
        isStopped = true;
        mailbox.add(() -> {});
        if (thread.getState() == Thread.State.NEW) {
            stop();
            return;
        }
        if (thread.equals(Thread.currentThread())) {
            return;
        }
        try {
            thread.join(JOIN_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// A command on its way to the controller's thread.
    private final class QueuedCommand implements Runnable {

        private final ControllerCommand command;
        private final long deadlineNs;
        private final CompletableFuture<CommandOutcome> future;

        private QueuedCommand(
                ControllerCommand command,
                long deadlineNs,
                CompletableFuture<CommandOutcome> future) {
            this.command = command;
            this.deadlineNs = deadlineNs;
            this.future = future;
        }

        @Override
        public void run() {
            receive(this);
        }
    }
}
