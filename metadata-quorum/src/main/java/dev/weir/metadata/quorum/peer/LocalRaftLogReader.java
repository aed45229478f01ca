// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.MetadataException;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Entry;
import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Sample;
import dev.weir.metadata.quorum.peer.core.RaftLogPosition;
import dev.weir.metadata.quorum.peer.core.RaftState;
import dev.weir.metadata.v1.VoterStatusRequest;
import dev.weir.metadata.v1.VoterStatusResponse;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/// Reads this voter's Raft state and computes checksums of its log entries and metadata images, so
/// that voters can compare their logs and detect divergence.
///
/// Thread-safe. Methods may read from the disk.
final class LocalRaftLogReader {

    /// The maximum number of entries that one call compares.
    private static final int MAX_SAMPLES = 1_024;

    /// The maximum number of topics in a response.
    private static final int MAX_TOPICS = 20_000;

    private final RaftServer.Division division;
    private final Supplier<ClusterImage> image;
    private final LongFunction<ImageLookupResult> history;

    LocalRaftLogReader(
            RaftServer.Division division,
            Supplier<ClusterImage> image,
            LongFunction<ImageLookupResult> history) {
        this.division = division;
        this.image = image;
        this.history = history;
    }

    RaftState state() {
        var info = division.getInfo();
        var configuration = division.getRaftConf();
        var voters = new TreeMap<String, String>();
        for (var peers :
                List.of(configuration.getPreviousPeers(), configuration.getCurrentPeers())) {
            peers.forEach(peer -> voters.put(peer.getId().toString(), peer.getAddress()));
        }
        return new RaftState(
                info.getCurrentTerm(),
                info.isLeader(),
                last(),
                division.getRaftLog().getLastCommittedIndex(),
                voters);
    }

    private RaftLogPosition last() {
        var last = division.getRaftLog().getLastEntryTermIndex();
        var snapshot = division.getStateMachine().getLatestSnapshot();
        if (snapshot != null && (last == null || last.getIndex() < snapshot.getIndex())) {
            last = snapshot.getTermIndex();
        }
        return last == null
                ? RaftLogPosition.NONE
                : new RaftLogPosition(last.getTerm(), last.getIndex());
    }

    boolean isDurable(RaftLogPosition position) {
        var log = division.getRaftLog();
        return Math.max(log.getFlushIndex(), log.getSnapshotIndex()) >= position.index();
    }

    /// Returns the name of each topic by its id.
    Map<String, String> topics() {
        var topics = new TreeMap<String, String>();
        image.get().topics().all().stream()
                .limit(MAX_TOPICS)
                .forEach(topic -> topics.put(topic.topicId().toString(), topic.name()));
        return topics;
    }

    /// The calling voter's input to a log comparison.
    ///
    /// @param batches the last committed batch, if the log has one, and the batches after it
    /// @param term the voter's term after the batches were read
    record Probe(List<LogEntryProto> batches, long commitIndex, ClusterImage image, long term) {

        void addTo(VoterStatusRequest.Builder request) {
            batches.forEach(batch -> request.addIndexes(batch.getIndex()));
            request.setImageOffset(image.offset())
                    .setHasCommittedIndex(!batches.isEmpty() && isCommitted(batches.getFirst()));
        }

        private boolean isCommitted(LogEntryProto batch) {
            return batch.getIndex() <= commitIndex;
        }

        List<Sample> samples(VoterStatusResponse response) {
            var samples = new ArrayList<Sample>();
            if (response.hasImage()) {
                var other = VoterStatusCodec.decode(response.getImage());
                samples.add(new Sample(image.offset(), true, fingerprint(image), other));
            }
            for (int i = 0; i < batches.size(); i++) {
                var batch = batches.get(i);
                if (!response.hasImage() || !isCommitted(batch)) {
                    var other = VoterStatusCodec.decode(response.getEntries(i));
                    samples.add(
                            new Sample(
                                    batch.getIndex(),
                                    isCommitted(batch),
                                    fingerprint(batch),
                                    other));
                }
            }
            return samples;
        }
    }

    Probe probe() {
        var applied = image.get();
        var log = division.getRaftLog();
        long commitIndex = log.getLastCommittedIndex();
        var batches = new ArrayList<LogEntryProto>();
        for (long index = commitIndex; batches.isEmpty(); index--) {
            var entry = read(index);
            if (entry == null) {
                break;
            }
            if (entry.hasStateMachineLogEntry()) {
                batches.add(entry);
            }
        }
        for (long index = commitIndex + 1; batches.size() < MAX_SAMPLES; index++) {
            var entry = read(index);
            if (entry == null) {
                break;
            }
            if (entry.hasStateMachineLogEntry()) {
                batches.add(entry);
            }
        }
        return new Probe(batches, commitIndex, applied, division.getInfo().getCurrentTerm());
    }

    /// The responding voter's input to a log comparison.
    ///
    /// @param state a state that held for the whole time in which the entries were read
    /// @param image the image at the caller's offset, if no committed batch could be reported
    record Report(RaftState state, List<Entry> entries, @Nullable Entry image) {}

    Report report(VoterStatusRequest request) {
        var before = state();
        var entries =
                request.getIndexesList().stream().limit(MAX_SAMPLES).map(this::entryAt).toList();
        boolean needsImage =
                request.getImageOffset() > 0
                        && (!request.getHasCommittedIndex()
                                || entries.getFirst() instanceof Entry.Purged);
        var ownImage = needsImage ? imageAt(request.getImageOffset()) : null;
        var after = state();
        return new Report(
                new RaftState(
                        after.term(),
                        before.isLeader() && after.isLeader() && before.term() == after.term(),
                        after.last(),
                        before.commitIndex(),
                        after.voters()),
                entries,
                ownImage);
    }

    private Entry entryAt(long index) {
        var entry = read(index);
        return entry == null ? missing(index) : fingerprint(entry);
    }

    private Entry imageAt(long offset) {
        var current = image.get();
        if (current.offset() == offset) {
            return fingerprint(current);
        }
        try {
            return history.apply(offset) instanceof ImageLookupResult.Found(var found)
                    ? fingerprint(found)
                    : missing(offset);
        } catch (MetadataException _) {
            return new Entry.Purged();
        }
    }

    /// Classifies an index that could not be read. Also considers the commit index, which is ahead
    /// of the log and the last snapshot while a snapshot is being installed.
    private Entry missing(long index) {
        long end = Math.max(last().index(), division.getRaftLog().getLastCommittedIndex());
        return index > end ? new Entry.Absent() : new Entry.Purged();
    }

    private @Nullable LogEntryProto read(long index) {
        try {
            return index < 0 ? null : division.getRaftLog().get(index);
        } catch (RaftLogIOException _) {
            // The segment was purged during the read.
            return null;
        }
    }

    /// Identifies an entry by its client id, which is random for each leader process, and its call
    /// id, which is unique within that process.
    private static Entry.Present fingerprint(LogEntryProto entry) {
        var batch = entry.getStateMachineLogEntry();
        var crc = new CRC32C();
        crc.update(batch.getClientId().asReadOnlyByteBuffer());
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, batch.getCallId()));
        return new Entry.Present(entry.getTerm(), (int) crc.getValue());
    }

    /// Computes a checksum of the image's values rather than its encoding, which may differ between
    /// versions.
    private static Entry.Present fingerprint(ClusterImage image) {
        var ids = new StringBuilder();
        var activation = image.activation();
        ids.append(List.of(image.offset(), activation.activationId(), activation.lastSeq()));
        image.configs().byScope().values().forEach(values -> ids.append(new TreeMap<>(values)));
        image.brokers().all().forEach(broker -> ids.append(broker.incarnation()));
        image.topics().all().forEach(topic -> ids.append(topic.topicId()));
        image.position().ifPresent(ids::append);
        var crc = new CRC32C();
        crc.update(ids.toString().getBytes(StandardCharsets.US_ASCII));
        return new Entry.Present(image.activation().term(), (int) crc.getValue());
    }
}
