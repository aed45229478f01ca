// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.diskspace.DiskShortage;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.UnsupportedFeatureLevelException;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.log.MetadataLogListener;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Adapts a [MetadataLogListener] to the Ratis state machine interface. Forwards committed batches,
/// snapshots and leadership changes, and halts the node when Ratis reports a fatal error.
///
/// Ratis applies entries, takes snapshots and reports readiness on its single updater thread. It
/// calls [#notifyNotLeader] on other threads under the server's lock, so that method only enqueues
/// an event.
final class MetadataStateMachine extends BaseStateMachine {

    static final ByteString APPLIED = ByteString.copyFrom(new byte[] {1});
    static final ByteString SKIPPED = ByteString.copyFrom(new byte[] {0});

    /// The halt message for when Ratis closes its division while the process is running. It names
    /// both possible causes, because a removed voter does not always learn that it was removed.
    static final String STOPPED =
            "the metadata quorum stopped unexpectedly on this node: either this voter was removed"
                    + " (list the voters with 'weir cluster quorum'; if so, restart the node, which"
                    + " then runs as an observer), or Ratis failed";

    private final MetadataSnapshotStore snapshots = new MetadataSnapshotStore();
    private final MetadataDirectory directory;
    private final MetadataLogListener listener;
    private final HaltCallback halt;

    /// The term of the latest configuration entry, which every new leader appends first. Accessed
    /// only on the updater thread.
    private long configurationTerm;

    private long snapshotIndex = -1;
    private volatile boolean isClosing;

    MetadataStateMachine(
            MetadataDirectory directory, MetadataLogListener listener, HaltCallback halt) {
        this.directory = directory;
        this.listener = listener;
        this.halt = halt;
    }

    /// Marks the coming Ratis shutdown as intentional, so that it does not halt the node.
    void markClosing() {
        isClosing = true;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
            throws IOException {
        super.initialize(server, groupId, storage);
        snapshots.init(storage);
        load();
        getLifeCycle().startAndTransition(() -> {});
        RaftVoteFile.install(server.getDivision(groupId), storage, directory, halt);
    }

    /// Prepares for installing the leader's snapshot. Ratis requires exactly these lifecycle
    /// transitions. If this method throws, Ratis keeps the previous snapshots and the log.
    @Override
    public void pause() {
        try {
            SnapshotInstallation.flushReceivedFiles(directory);
        } catch (RuntimeException e) {
            haltOn(e, "cannot store the metadata snapshot that the leader sent");
            throw e;
        }
        awaitLogFlushed();
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    /// Waits until the log worker is idle. Ratis is about to reset the worker's position and drop
    /// its queue, after which a pending write would close the division or never be acknowledged.
    /// The caller holds the server's lock, so no further entries are accepted.
    private void awaitLogFlushed() {
        try {
            var log = getServer().join().getDivision(getGroupId()).getRaftLog();
            var last = log.getLastEntryTermIndex();
            while (last != null
                    && log.getFlushIndex() < last.getIndex()
                    && !isClosing
                    && !Thread.currentThread().isInterrupted()) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void reinitialize() throws IOException {
        try {
            SnapshotInstallation.flushRenames(directory);
            load();
        } catch (IOException | RuntimeException e) {
            haltOn(e, "cannot load the metadata snapshot that the leader sent");
            throw e;
        }
        getLifeCycle().transition(LifeCycle.State.STARTING);
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    /// An outdated binary is an operator's mistake, so it is reported without a stack trace.
    private void haltOn(Throwable failure, String reason) {
        if (failure instanceof UnsupportedFeatureLevelException) {
            halt.halt(String.valueOf(failure.getMessage()), null);
        } else {
            halt.halt(reason, failure);
        }
    }

    private void load() throws IOException {
        var covered = snapshots.readLatest(listener);
        if (covered != null) {
            setLastAppliedTermIndex(covered);
            snapshotIndex = covered.getIndex();
        }
    }

    @Override
    public long takeSnapshot() throws IOException {
        var covered = getLastAppliedTermIndex();
        if (covered.getIndex() < 0 || covered.getIndex() == snapshotIndex) {
            return covered.getIndex();
        }
        try {
            snapshots.write(covered, listener);
        } catch (RuntimeException e) {
            // Ratis closes its server on any exception other than IOException, although the log is
            // intact.
            throw new IOException("cannot write a metadata snapshot", e);
        }
        snapshotIndex = covered.getIndex();
        return snapshotIndex;
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return snapshots.storage();
    }

    /// Accepts every request. A rejection at this point would leak a Ratis permit or depose the
    /// leader.
    @Override
    public TransactionContext startTransaction(RaftClientRequest request) {
        return TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .build();
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        var entry = transaction.getLogEntry();
        var batch = entry.getStateMachineLogEntry().getLogData().toByteArray();
        try {
            var status = listener.apply(entry.getIndex(), entry.getTerm(), batch);
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            return switch (status) {
                case APPLIED -> CompletableFuture.completedFuture(Message.valueOf(APPLIED));
                case SKIPPED -> CompletableFuture.completedFuture(Message.valueOf(SKIPPED));
            };
        } catch (RuntimeException | Error e) {
            haltOn(e, "cannot apply metadata at offset " + entry.getIndex());
            throw e;
        }
    }

    @Override
    public void notifyConfigurationChanged(
            long term, long index, RaftConfigurationProto configuration) {
        configurationTerm = term;
        try {
            RaftGroupDirectory.ensureVotersStored(
                    directory,
                    LogEntryProto.newBuilder()
                            .setTerm(term)
                            .setIndex(index)
                            .setConfigurationEntry(configuration)
                            .build());
        } catch (QuorumException e) {
            if (DiskShortage.isCauseOf(e)) {
                halt.halt(String.valueOf(e.getMessage()), e);
            }
            // Ratis has logged any other error for its own attempt.
        }
    }

    /// Reports the term of the configuration entry just applied, because the server's current term
    /// may already be later.
    @Override
    public void notifyLeaderReady() {
        listener.onLeaderReady(configurationTerm);
        if (!isLeader()) {
            // Leadership was lost in the meantime, and that notification may have been delivered
            // first.
            listener.onLeadershipLost();
        }
    }

    private boolean isLeader() {
        try {
            return getServer().join().getDivision(getGroupId()).getInfo().isLeader();
        } catch (IOException e) {
            return false;
        }
    }

    /// Reports the loss of leadership. This is the only reliable signal: a leader that loses its
    /// majority gets no `notifyLeaderChanged`.
    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        listener.onLeadershipLost();
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        if (!isClosing) {
            // The message from Ratis contains only a file name. The reason is in the root cause.
            halt.halt(
                    "the metadata log failed and can no longer be written: "
                            + RatisMetadataLog.rootMessage(cause)
                            + ". Check its disk, then restart the node",
                    cause);
        }
    }

    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean allServer) {
        if (!isClosing) {
            halt.onMemberStopped(STOPPED);
        }
    }

    static Message message(byte[] batch) {
        var content = UnsafeByteOperations.unsafeWrap(batch);
        return () -> content;
    }
}
