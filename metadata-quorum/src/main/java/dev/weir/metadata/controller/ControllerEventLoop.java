// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.common.limits.OwnerQueue;
import dev.weir.common.timeline.TimelinePosition;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/// The controller's single-threaded event loop. Passes commands, heartbeats and metadata log events
/// to the [ActiveController] and executes the resulting effects.
///
/// The thread in [#run] owns the [ActiveController] and the pending commands. Other threads only
/// enqueue work.
///
/// At most [#MAX_QUEUED_COMMANDS] commands are queued; further ones are rejected as busy. Events of
/// the metadata log are never rejected, because losing one would put the controller out of step
/// with the log. Their number is bounded by the proposals in flight, the number of brokers, and two
/// per leadership change.
public final class ControllerEventLoop implements ControllerGateway, AutoCloseable {

    /// The maximum number of commands in the mailbox. The [ActiveController] separately bounds
    /// those that it has dequeued.
    public static final int MAX_QUEUED_COMMANDS = 1_024;

    private static final Logger LOG = LoggerFactory.getLogger(ControllerEventLoop.class);
    private static final long STANDBY_WAIT_NS = TimeUnit.HOURS.toNanos(1);

    /// The network stall from which ticks are skipped. It is on the order of the brokers' heartbeat
    /// interval.
    private static final long MAX_NETWORK_STALL_MS = 500;

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(5);

    private static final CommandOutcome STOPPED =
            new CommandOutcome.Unknown("the controller stopped");

    private final LinkedBlockingQueue<Runnable> mailbox = new LinkedBlockingQueue<>();
    private final AtomicInteger commandsInMailbox = new AtomicInteger();
    private final CommandQueueShare queueShare = new CommandQueueShare();
    private final ActiveController controller;
    private final int nodeId;
    private final long tickMs;
    private final BrokerPortProbe probe;
    private final HaltCallback halt;
    private final PendingCommands pendingCommands = new PendingCommands();
    private final HeartbeatStreamRegistry sessions =
            new HeartbeatStreamRegistry(mailbox::add, this::handle);
    private final Thread thread;

    /// The commands of clients, which can each take long. The mailbox has one task for all of them,
    /// so that a failover waits for at most one at each step. Used only by the loop's thread.
    private final OwnerQueue<QueuedCommand> clientCommands = OwnerQueue.fifo();

    private @Nullable MetadataLog log;
    private @Nullable VoterReconfigurer voters;
    private @Nullable RollbackHandler rollbackHandler;

    /// The positions of the observers' calls that the loop has not processed yet, by node id.
    private final ConcurrentHashMap<Integer, Optional<TimelinePosition>> observerCalls =
            new ConcurrentHashMap<>();

    /// The offset of the newest image passed to the controller.
    private volatile long offset;

    /// The feature level of that image. Used only by the loop.
    private int featureLevel;

    private volatile LongSupplier networkStallMs = () -> 0;
    private volatile Set<Integer> successors = Set.of();
    private volatile IdentityProbe identityProbe;
    private volatile @Nullable RejectedRegistration lastRejection;
    private volatile boolean isActive;
    private volatile long toleratedWorkMs;
    private volatile boolean isStopped;

    /// Whether applied entries are passed to the controller: from `onLeaderReady` until
    /// `onLeadershipLost`.
    private volatile boolean isLeading;

    /// @param settings the controller's timeouts and limits
    /// @param configValidator validates configuration changes
    /// @param probe checks brokers whose heartbeat stream has closed
    /// @param halt called when the controller violates an invariant
    /// @param nodeId this node's id
    public ControllerEventLoop(
            ControllerSettings settings,
            ConfigValidator configValidator,
            BrokerPortProbe probe,
            HaltCallback halt,
            int nodeId) {
        this.controller = new ActiveController(settings, configValidator, UUID::randomUUID);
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

    /// Starts the event loop. Must be called only once.
    ///
    /// @param metadataLog the log to which batches are proposed
    /// @param voterSet changes the quorum's voters; `null` if they never change
    public void start(MetadataLog metadataLog, @Nullable VoterReconfigurer voterSet) {
        log = metadataLog;
        voters = voterSet;
        thread.start();
    }

    /// Makes the controller check its metadata for a rollback. Call it before [#start].
    public void setRollbackHandler(RollbackHandler handler) {
        rollbackHandler = handler;
    }

    /// Reports that an observer has asked this voter for the metadata. Only the latest call of each
    /// node is queued. Thread-safe.
    ///
    /// @param position the latest metadata that the observer has applied, if it knows
    public void onObserverCall(int observerId, Optional<TimelinePosition> position) {
        if (observerCalls.size() < MAX_QUEUED_COMMANDS
                && observerCalls.put(observerId, position) == null) {
            mailbox.add(() -> receiveObserverCall(observerId));
        }
    }

    private void receiveObserverCall(int observerId) {
        var position = observerCalls.remove(observerId);
        var handler = rollbackHandler;
        if (position != null && handler != null) {
            handle(new ControllerEvent.ObserverCalled(observerId, position, handler.voterIds()));
        }
    }

    /// Sets the source of the time, in milliseconds, for which the threads that deliver heartbeats
    /// have been stalled, for example on a hung disk. Ticks are skipped during a stall, so that no
    /// broker times out: the controller extends all sessions by the delay of the next tick. The
    /// supplier is called on the event loop's thread.
    public void setNetworkStallSupplier(LongSupplier supplier) {
        networkStallMs = supplier;
    }

    /// Sets the probe that identifies the process at an endpoint. Until this is called, the
    /// controller can only detect a refused connection. Thread-safe.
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

    /// Returns whether this node is the active controller.
    public boolean isActive() {
        return isActive;
    }

    /// Reports that this node is the quorum leader and has applied all entries of earlier terms.
    /// Called on the apply thread.
    public void onLeaderReady(long term, ClusterImage applied) {
        isLeading = true;
        mailbox.add(
                () -> {
                    offset = applied.offset();
                    featureLevel = applied.featureLevel();
                    handle(new ControllerEvent.BecameLeader(term, applied));
                    var handler = rollbackHandler;
                    if (handler != null) {
                        boolean isColdStart =
                                applied.position().isPresent() && !handler.isNodeRegistered();
                        handle(new ControllerEvent.Elected(handler.voterIds(), isColdStart));
                    }
                    sessions.onBecameLeader();
                });
    }

    /// Reports that this node is no longer the quorum leader. Thread-safe.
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

    /// Reports that a log entry was applied or skipped. Called on the apply thread, in log order.
    public void onApplied(long term, long index, MetadataBatch batch, ApplyResult result) {
        if (isLeading) {
            mailbox.add(
                    () -> {
                        if (result instanceof ApplyResult.Applied applied) {
                            offset = index;
                            featureLevel = applied.image().featureLevel();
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
        if (command instanceof ControllerCommand.Attributed(_, var author)) {
            if (!queueShare.tryAcquire(author)) {
                future.complete(
                        busy("this user has too many commands at the controller; retry later"));
                return future;
            }
            var _ = future.whenComplete((_, _) -> queueShare.release(author));
        }
        if (commandsInMailbox.incrementAndGet() > MAX_QUEUED_COMMANDS) {
            commandsInMailbox.decrementAndGet();
            future.complete(busy("the controller's command queue is full"));
            return future;
        }
        var deadlineNs = System.nanoTime() + timeout.toNanos();
        mailbox.add(new QueuedCommand(command, deadlineNs, future));
        if (isStopped) {
            // The loop may have just drained its mailbox for the last time, in which case nothing
            // else would complete the future.
            future.complete(STOPPED);
        }
        return future;
    }

    private CommandOutcome busy(String message) {
        return new CommandOutcome.Rejected(
                new CommandRejection(CommandRejection.Code.BUSY, message), offset);
    }

    private void receiveClientCommand() {
        receive(clientCommands.take(clientCommands.nextOwner()));
        if (!clientCommands.isEmpty()) {
            mailbox.add(this::receiveClientCommand);
        }
    }

    private void receive(QueuedCommand queued) {
        commandsInMailbox.decrementAndGet();
        var future = queued.future;
        if (System.nanoTime() - queued.deadlineNs >= 0) {
            future.complete(busy("the command timed out in the controller's queue"));
            return;
        }
        var commandId = pendingCommands.add(future, queued.deadlineNs);
        if (queued.command instanceof ControllerCommand.VoterCommand change) {
            changeVoters(commandId, change);
            return;
        }
        handle(new ControllerEvent.CommandReceived(commandId, queued.command));
    }

    /// Voter changes are not metadata records, so they bypass the [ActiveController].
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
                    // A standby controller needs no ticks, so avoid waking up.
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
            // An interrupt is treated as a request to stop.
            Thread.currentThread().interrupt();
        } catch (RuntimeException | Error e) {
            halt.halt("the controller failed with an internal error", e);
        } finally {
            stop();
        }
    }

    private void stop() {
        isStopped = true;
        isActive = false;
        pendingCommands.failAll(STOPPED);
        for (var queued = clientCommands.poll(); queued != null; queued = clientCommands.poll()) {
            queued.future.complete(STOPPED);
        }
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
        var handler = rollbackHandler;
        if (handler != null && !controller.rollbackWitnesses().isEmpty()) {
            rollbackHandler = null;
            handler.onRolledBack(controller.rollbackWitnesses());
        }
    }

    private void execute(ControllerEffect effect) {
        switch (effect) {
            case ControllerEffect.Propose propose -> propose(propose);
            case ControllerEffect.Reply reply ->
                    pendingCommands.complete(reply.commandId(), withHint(reply.outcome()));
            case ControllerEffect.Activated activated ->
                    LOG.info(
                            "This node is now the active controller: term={} activationId={}",
                            activated.term(),
                            activated.activationId());
            case ControllerEffect.Deactivated deactivated ->
                    LOG.info(
                            "This node's controller is no longer active: {}", deactivated.reason());
            case ControllerEffect.SessionEnded(var nodeId, var incarnation, var cause) ->
                    LOG.info(
                            "The session of broker {} has ended because {}: incarnation={}",
                            nodeId,
                            switch (cause) {
                                case REFUSED -> "its port refuses connections";
                                case TIMED_OUT -> "it sent no heartbeat within the session timeout";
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
                .propose(propose.encodedAt(featureLevel, System.currentTimeMillis()))
                .thenAccept(
                        outcome -> {
                            switch (outcome) {
                                // The outcome was already delivered through onApplied().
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

    /// Adds the quorum leader to a `NotController` outcome, because the [ActiveController] does not
    /// track it.
    private CommandOutcome withHint(CommandOutcome outcome) {
        return outcome instanceof CommandOutcome.NotController
                ? new CommandOutcome.NotController(metadataLog().leaderHint())
                : outcome;
    }

    private void probe(ControllerEffect.Probe target) {
        LOG.info(
                "Broker {} has no heartbeat stream; probing {}",
                target.nodeId(),
                target.endpoint());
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
                            IdentityProbeResult result = new IdentityProbeResult.Unknown();
                            try {
                                result = identityProbe.identify(target.endpoint());
                            } finally {
                                enqueue(
                                        new ControllerEvent.IdentifyFinished(
                                                target.probeId(), result));
                            }
                        });
    }

    private MetadataLog metadataLog() {
        if (log == null) {
            throw new IllegalStateException("the controller event loop has not been started");
        }
        return log;
    }

    /// Stops the thread and completes all pending commands with [CommandOutcome.Unknown].
    /// Idempotent.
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

    /// A command in the mailbox.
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
            if (command instanceof ControllerCommand.Attributed(_, var author)) {
                if (clientCommands.isEmpty()) {
                    mailbox.add(ControllerEventLoop.this::receiveClientCommand);
                }
                clientCommands.add(CommandQueueShare.ownerOf(author), this);
            } else {
                receive(this);
            }
        }
    }
}
