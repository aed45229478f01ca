// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.kafka.KafkaDecoderFuzzTarget;
import dev.weir.broker.kafka.RecordRequestFactory;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.rest.RestRequestFuzzTarget;
import dev.weir.cli.backup.ManifestFuzzTarget;
import dev.weir.record.Compression;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/// Runs the Jazzer fuzz targets on their seed inputs, both whole and truncated.
///
/// With `-Dweir.fuzz.dir=DIRECTORY`, the test also writes the seeds and the class path to that
/// directory, for use by the fuzzing script `.ci/fuzz`.
class DecoderFuzzSeedsTest {

    private static final int ELEMENTS = 3;

    @Test
    void kafkaDecoderAcceptsSeeds() throws IOException {
        var seeds = new ArrayList<byte[]>();
        for (var api : KafkaApi.values()) {
            for (var each : KafkaCases.of(api)) {
                var frame = each.request().apply(ELEMENTS);
                seeds.add(Arrays.copyOfRange(frame, Integer.BYTES, frame.length));
            }
        }
        assertThat(seeds).hasSizeGreaterThan(100);
        run("kafka", seeds, KafkaDecoderFuzzTarget::decode);
    }

    @Test
    void grpcDecoderAcceptsSeeds() throws IOException {
        var seeds = new ArrayList<byte[]>();
        var methods = GrpcDecoderFuzzTarget.METHODS;
        for (int i = 0; i < methods.size(); i++) {
            for (var each : GrpcCases.of(methods.get(i))) {
                seeds.add(withSelector(i, ByteBuffer.wrap(each.request().apply(ELEMENTS))));
            }
        }
        for (var codec : Compression.values()) {
            var batch = RecordRequestFactory.batch(codec, "a", "b".repeat(50));
            seeds.add(withSelector(methods.size(), batch));
        }
        assertThat(seeds).hasSizeGreaterThan(100);
        run("grpc", seeds, GrpcDecoderFuzzTarget::decode);
    }

    @Test
    void schemaParsersAcceptSeeds() throws IOException {
        run("schemas", SchemaFuzzTarget.seeds(), SchemaFuzzTarget::decode);
    }

    @Test
    void restParserAcceptsSeeds() throws IOException {
        run("rest", RestRequestFuzzTarget.seeds(), RestRequestFuzzTarget::decode);
    }

    @Test
    void manifestDecodersAcceptSeeds() throws IOException {
        run("manifests", ManifestFuzzTarget.seeds(), ManifestFuzzTarget::decode);
    }

    @Test
    void logRecoveryAcceptsSeeds() throws IOException {
        run("segments", SegmentFuzzTarget.seeds(), SegmentFuzzTarget::decode);
    }

    private static byte[] withSelector(int selector, ByteBuffer bytes) {
        return ByteBuffer.allocate(1 + bytes.remaining()).put((byte) selector).put(bytes).array();
    }

    private static void run(String target, List<byte[]> seeds, Predicate<byte[]> decode)
            throws IOException {
        assertThat(seeds).isNotEmpty();
        for (var seed : seeds) {
            assertThat(decode.test(seed)).as("seed %d", seeds.indexOf(seed)).isTrue();
            var _ = decode.test(Arrays.copyOf(seed, seed.length / 2));
        }
        var directory = System.getProperty("weir.fuzz.dir");
        if (directory != null) {
            var corpus = Files.createDirectories(Path.of(directory, target));
            for (int i = 0; i < seeds.size(); i++) {
                Files.write(corpus.resolve("seed-" + i), seeds.get(i));
            }
            Files.writeString(
                    Path.of(directory, "classpath"), System.getProperty("java.class.path"));
        }
    }
}
