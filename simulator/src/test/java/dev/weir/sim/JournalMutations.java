// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inLog;

import java.util.List;

/// Injected bugs in the write-ahead journal, which [JournalSimulation] must detect.
final class JournalMutations {
    /// Mutations that are detected within a few seeds. [MutationTest] runs them by default.
    static final List<Mutation> QUICK =
            List.of(
                    inLog(
                            "a segment is flushed without its buffered appends",
                            "LOST RECOVERY CONTENT ALARM",
                            "disk/WriteBehindDisk",
                            "drain(); file.flush();",
                            "file.flush();"),
                    inLog(
                            "a read ignores the buffered appends",
                            "CONTENT BROKEN",
                            "disk/WriteBehindDisk",
                            "position + destination.remaining() > start",
                            "false"),
                    inLog(
                                    "a mapping is read without the buffered appends",
                                    "CONTENT",
                                    "segment/SegmentReader",
                                    "segment.file().drain();",
                                    "")
                            .withLikelySeed(122),
                    inLog(
                                    "the recovery point includes journaled records",
                                    "RECOVERY",
                                    "SegmentedLog",
                                    "Math.min(durableEnd, journaled.flushedEndOffset())",
                                    "durableEnd")
                            .withLikelySeed(5),
                    inLog(
                            "an entry is replayed into any segment of its name",
                            "CONTENT LOST RECOVERY ALARM",
                            "journal/SegmentRestorer",
                            "content.identity().nonce() == segment.nonce()",
                            "true"),
                    inLog(
                            "frames are freed before their segments are flushed",
                            "LOST ALARM",
                            "journal/Journal",
                            "contents.beginFlush().flushToLog();",
                            "var _ = contents.beginFlush();"),
                    inLog(
                            "a flush counts although the previous one has failed",
                            "LOST ALARM RECOVERY CONTENT",
                            "disk/FailStopDisk",
                            "mutate(path(), \"flush\", file::flush);",
                            "file.flush();"),
                    inLog(
                                    "a segment is journaled before its files are durable",
                                    "LOST ALARM RECOVERY",
                                    "segment/LogSegment",
                                    "&& !entryDirty && !sidecarDirty && unflushedBytes() > 0",
                                    "&& unflushedBytes() > 0")
                            .withLikelySeed(113),
                    inLog(
                            "a segment is sealed without flushing its journaled batches",
                            "LOST RECOVERY CONTENT",
                            "segment/SegmentFlush",
                            "if (!segment.isFlushedTo(end) || entryDirty)",
                            "if (unflushedBytes > 0 || entryDirty)"),
                    inLog(
                                    "a segment is truncated without flushing its journaled batches",
                                    "LOST RECOVERY",
                                    "segment/LogSegment",
                                    "flushJournaled(); if (!sealed) {",
                                    "if (!sealed) {")
                            .withLikelySeed(18),
                    inLog(
                            "a chunk is reused while its last frame is needed",
                            "LOST ALARM",
                            "journal/JournalFile",
                            "lastSequences[chunk] >= startSequence",
                            "lastSequences[chunk] > startSequence"),
                    inLog(
                                    "a corrupt frame counts as a torn tail",
                                    "LOST",
                                    "journal/JournalReplay",
                                    "checkpoint.isPresent() && missingFrames > 0",
                                    "false")
                            .withLikelySeed(42),
                    inLog(
                                    "replayed segments are flushed only when their logs are opened",
                                    "LOST RECOVERY",
                                    "journal/SegmentRestorer",
                                    "restored.forEach(DiskFile::flush);",
                                    "")
                            .withLikelySeed(31),
                    inLog(
                            "a clean shutdown leaves the journal",
                            "SHUTDOWN",
                            "LogDirectory",
                            "journal.remove();",
                            ""));

    private JournalMutations() {}
}
