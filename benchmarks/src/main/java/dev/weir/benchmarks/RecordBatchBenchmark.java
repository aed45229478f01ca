// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks;

import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordReader;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.Blackhole;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/// A JMH benchmark of the time to build, validate and decode one 256 KiB record batch, in
/// microseconds.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
public class RecordBatchBenchmark {

    private static final int BATCH_BYTES = 256 * 1024;

    /// The size of each record value.
    @Param({"100", "1024"})
    public int valueBytes;

    /// The batch's compression codec.
    @Param({"NONE", "LZ4"})
    public Compression compression;

    private byte[] value = new byte[0];
    private byte[] memory = new byte[0];
    private ByteBuffer batch = ByteBuffer.allocate(0);

    /// Generates the test data. The second half of each value repeats the first, so that it is
    /// compressible.
    @Setup
    public void fill() {
        value = new byte[valueBytes];
        new Random(1).nextBytes(value);
        System.arraycopy(value, 0, value, valueBytes / 2, valueBytes / 2);
        memory = new byte[BATCH_BYTES];
        batch = build();
    }

    /// Builds the batch, checksum included.
    @Benchmark
    public ByteBuffer build() {
        var builder = new RecordBatchBuilder(compression, BATCH_BYTES, memory.clone());
        while (builder.tryAppend(1_700_000_000_000L, (byte[]) null, value, List.of())) {
            // Until the batch is full.
        }
        return builder.build();
    }

    /// Validates the batch as the leader does before appending it.
    @Benchmark
    public BatchValidationResult check() {
        return BatchValidator.checkForAppend(batch, 0, batch.limit(), BATCH_BYTES);
    }

    /// Decodes every record as a consumer does.
    @Benchmark
    public void decode(Blackhole blackhole) {
        var records = RecordReader.open(RecordBatch.at(batch, 0));
        while (records.hasNext()) {
            blackhole.consume(records.next());
        }
    }
}
