// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.ProducerIdentity;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactResponse;
import dev.weir.api.v1.TransactionEnded;
import dev.weir.api.v1.TransactionOffsets;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.api.v1.TransactionStart;
import dev.weir.api.v1.TransactionStarted;
import dev.weir.record.RecordReader;

import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A fake transaction coordinator that serves the `Transact` gRPC stream for one producer ID. Tests
/// choose how it reacts to each commit.
///
/// It writes no transaction markers. Each transaction has its own producer epoch, so the fake just
/// remembers which epochs have committed, and [#committedValues] filters batches by their epoch.
final class FakeTransactionCoordinator extends TransactionServiceGrpc.TransactionServiceImplBase {

    /// How to handle a commit.
    enum Reaction {
        COMMIT,
        /// Commits, then breaks the stream without responding.
        COMMIT_THEN_DISCONNECT,
        /// Breaks the stream without committing.
        DISCONNECT,
        /// Aborts with `TRANSACTION_ABORTED`, as after a timeout.
        ABORT
    }

    /// The reactions to the next commits. Once it is empty, commits succeed.
    final Queue<Reaction> reactions = new ConcurrentLinkedQueue<>();

    /// Whether to answer every repeated commit by breaking the stream.
    volatile boolean losesRepeatedCommits;

    private final FakeGroupCoordinator group;
    private final Set<Integer> committedEpochs = new HashSet<>();
    private final Set<Stream> streams = new HashSet<>();
    private int epoch = -1;

    /// The first epoch of the current instance. Lower ones are fenced.
    private int instanceEpoch;

    FakeTransactionCoordinator(FakeGroupCoordinator group) {
        this.group = group;
    }

    synchronized void disconnectAll() {
        List.copyOf(streams).forEach(Stream::disconnect);
    }

    /// Returns the values that a reader of committed records would see.
    synchronized List<String> committedValues(FakePartition partition) {
        var values = new ArrayList<String>();
        for (var batch : partition.batches()) {
            if (!batch.isTransactional() || committedEpochs.contains((int) batch.producerEpoch())) {
                for (var reader = RecordReader.open(batch); reader.hasNext(); ) {
                    values.add(new String(reader.next().valueBytes(), StandardCharsets.UTF_8));
                }
            }
        }
        return values;
    }

    @Override
    public synchronized StreamObserver<TransactRequest> transact(
            StreamObserver<TransactResponse> responses) {
        var stream = new Stream(responses);
        streams.add(stream);
        return stream;
    }

    private ProducerIdentity nextIdentity() {
        return ProducerIdentity.newBuilder()
                .setProducerId(1L << 52)
                .setProducerEpoch(++epoch)
                .build();
    }

    private final class Stream implements StreamObserver<TransactRequest> {

        private final StreamObserver<TransactResponse> responses;
        private final List<TransactionOffsets> offsets = new ArrayList<>();
        private int streamEpoch;

        Stream(StreamObserver<TransactResponse> responses) {
            this.responses = responses;
        }

        @Override
        public void onNext(TransactRequest request) {
            synchronized (FakeTransactionCoordinator.this) {
                if (!streams.contains(this)) {
                    return;
                }
                if (request.hasStart()) {
                    start(request.getStart());
                } else if (request.getCommit().hasProducer()) {
                    repeatCommit(request.getCommit().getProducer());
                } else if (streamEpoch < instanceEpoch) {
                    fence();
                } else if (request.hasOffsets()) {
                    offsets.add(request.getOffsets());
                } else if (request.hasCommit()) {
                    commit();
                } else {
                    end(TransactionEnded.newBuilder());
                }
            }
        }

        private void start(TransactionStart start) {
            if (start.hasPrevious() && start.getPrevious().getProducerEpoch() < instanceEpoch) {
                fence();
                return;
            }
            var started = TransactionStarted.newBuilder().setProducer(nextIdentity());
            streamEpoch = epoch;
            instanceEpoch = start.hasPrevious() ? instanceEpoch : epoch;
            responses.onNext(TransactResponse.newBuilder().setStarted(started).build());
        }

        private void commit() {
            if (offsets.stream().anyMatch(each -> !each.getMemberId().equals(group.memberId()))) {
                end(aborted("UNKNOWN_MEMBER"));
                return;
            }
            switch (Objects.requireNonNullElse(reactions.poll(), Reaction.COMMIT)) {
                case COMMIT -> {
                    store();
                    end(TransactionEnded.newBuilder().setCommitted(true));
                }
                case COMMIT_THEN_DISCONNECT -> {
                    store();
                    disconnect();
                }
                case DISCONNECT -> disconnect();
                case ABORT -> end(aborted("TRANSACTION_ABORTED"));
            }
        }

        private void repeatCommit(ProducerIdentity producer) {
            if (losesRepeatedCommits) {
                disconnect();
                return;
            }
            var ended =
                    committedEpochs.contains(producer.getProducerEpoch())
                            ? TransactionEnded.newBuilder().setCommitted(true)
                            : aborted("TRANSACTION_ABORTED");
            responses.onNext(TransactResponse.newBuilder().setEnded(ended).build());
        }

        private void store() {
            committedEpochs.add(streamEpoch);
            for (var message : offsets) {
                for (var offset : message.getOffsetsList()) {
                    group.committed.put(offset.getPartition(), offset.getOffset());
                }
            }
        }

        private void end(TransactionEnded.Builder ended) {
            offsets.clear();
            ended.setNextProducer(nextIdentity());
            streamEpoch = epoch;
            responses.onNext(TransactResponse.newBuilder().setEnded(ended).build());
        }

        private static TransactionEnded.Builder aborted(String reason) {
            return TransactionEnded.newBuilder()
                    .setError(FakeNode.status(Status.Code.ABORTED, reason, 0));
        }

        private void fence() {
            streams.remove(this);
            responses.onError(
                    StatusProto.toStatusRuntimeException(
                            FakeNode.status(
                                    Status.Code.FAILED_PRECONDITION, "PRODUCER_FENCED", 0)));
        }

        void disconnect() {
            streams.remove(this);
            responses.onError(Status.UNAVAILABLE.asRuntimeException());
        }

        @Override
        public void onError(Throwable t) {
            synchronized (FakeTransactionCoordinator.this) {
                streams.remove(this);
            }
        }

        @Override
        public void onCompleted() {
            responses.onCompleted();
        }
    }
}
