// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;

import dev.weir.testkit.FileTrees;

import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Kills and restarts a single node during `weir produce`, and checks that every line is stored
/// exactly once and that Kafka's library can decode the segment files.
@Tag("long")
class KilledNodeIT {

    private static final int LINES = 60_000;

    /// The position of a batch's length field. The length counts the bytes from [#LENGTH_END] on.
    private static final int LENGTH_OFFSET = 8;

    private static final int LENGTH_END = 12;

    @TempDir Path directory;

    @Test
    void producedTextSurvivesKillWithoutLossOrDuplicates() throws Exception {
        var text = SampleText.ofLines(LINES);
        try (var node = DevNodeProcess.start(directory)) {
            node.run("topic", "create", "text", "--partitions", "1").assertSucceeded();

            // Given a producer that has read half of the text, some of which is acknowledged
            var producer = CliRunner.start(node.withBootstrap("produce", "text"));
            var out = CliRunner.read(producer.getInputStream());
            var err = CliRunner.read(producer.getErrorStream());
            var half = text.length / 2;
            CliRunner.write(producer.getOutputStream(), text, 0, half);
            awaitRecords(node, LINES / 10);

            // When the node is killed and restarted while the producer keeps running
            node.killNode();
            node.restartNode();
            CliRunner.write(producer.getOutputStream(), text, half, text.length);
            producer.getOutputStream().close();
            CliRunner.await(producer, out, err).assertSucceeded();

            // Then every line is stored exactly once, in order
            var consumed =
                    node.run("consume", "text", "--from-beginning", "--until-end")
                            .assertSucceeded();
            assertThat(consumed.out()).isEqualTo(text);
            assertThat(node.stop()).isZero();
        }
        assertThat(valuesDecodedByKafka()).isEqualTo(text);
    }

    private static void awaitRecords(DevNodeProcess node, long minRecords) {
        await(minRecords + " records")
                .atMost(CliRunner.TIMEOUT)
                .until(() -> highWatermark(node) >= minRecords);
    }

    private static long highWatermark(DevNodeProcess node) {
        JsonObject topic =
                node.run("topic", "describe", "text", "--output", "json")
                        .assertSucceeded()
                        .lastLineAsJson();
        return topic.getAsJsonArray("partitions")
                .get(0)
                .getAsJsonObject()
                .get("highWatermark")
                .getAsLong();
    }

    /// Decodes the segment files with Kafka's library and returns the values, one per line.
    private byte[] valuesDecodedByKafka() throws IOException {
        List<Path> segments;
        segments =
                FileTrees.files(directory).stream()
                        .filter(file -> file.getFileName().toString().matches("\\d{20}\\.log"))
                        .sorted(Comparator.comparing(file -> file.getFileName().toString()))
                        .toList();
        assertThat(segments).isNotEmpty();
        var values = new ByteArrayOutputStream();
        var offsets = new ArrayList<Long>();
        for (var i = 0; i < segments.size(); i++) {
            // Batches at or above the next segment's base offset were truncated by recovery.
            var end = i + 1 < segments.size() ? baseOffset(segments.get(i + 1)) : Long.MAX_VALUE;
            for (var batch : batches(segments.get(i))) {
                if (batch.baseOffset() >= end) {
                    break;
                }
                batch.ensureValid();
                for (var record : batch) {
                    offsets.add(record.offset());
                    var value = new byte[record.valueSize()];
                    record.value().get(value);
                    values.writeBytes(value);
                    values.write('\n');
                }
            }
        }
        for (var i = 0; i < offsets.size(); i++) {
            assertThat(offsets.get(i)).isEqualTo(i);
        }
        return values.toByteArray();
    }

    private static long baseOffset(Path segment) {
        return Long.parseLong(segment.getFileName().toString().replace(".log", ""));
    }

    /// Returns a segment's batches, up to the zeros of preallocated space.
    private static Iterable<? extends RecordBatch> batches(Path segment) throws IOException {
        var bytes = ByteBuffer.wrap(Files.readAllBytes(segment));
        var end = 0;
        while (end + LENGTH_END <= bytes.limit() && bytes.getInt(end + LENGTH_OFFSET) > 0) {
            end += LENGTH_END + bytes.getInt(end + LENGTH_OFFSET);
        }
        return MemoryRecords.readableRecords(bytes.limit(Math.min(end, bytes.limit()))).batches();
    }
}
