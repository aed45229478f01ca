// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import dev.weir.api.v1.DecodedRecord;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.client.ClientException;
import dev.weir.client.SchemaRecordDecoder;
import dev.weir.client.WeirClient;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Iterator;
import java.util.Queue;
import java.util.function.Predicate;

/// Reads the records of a fetched batch together with their JSON, for code that filters records as
/// a client of the cluster. It gets the JSON from the `Decode` RPC, so a filter selects the same
/// records as in a search. It reads ahead so that many records share a request.
///
/// Not thread-safe.
public final class RemoteDecodingReader implements AutoCloseable {

    private static final int READ_AHEAD_BYTES = 64 << 10;

    private final RecordReader reader;
    private final SchemaRecordDecoder decoder;
    private final Predicate<Record> isWanted;
    private final Queue<Record> readAhead = new ArrayDeque<>();

    /// The results for the wanted records in `readAhead`.
    private Iterator<DecodedRecord> results = Collections.emptyIterator();

    /// Thrown after the records that precede the corruption.
    private @Nullable RecordFormatException corruption;

    /// @param isWanted selects the records to decode; must always give the same result for a record
    /// @throws RecordFormatException if the batch is corrupt
    public RemoteDecodingReader(
            WeirClient client, RecordBatch batch, DecodeScope scope, Predicate<Record> isWanted) {
        this.decoder =
                SchemaRecordDecoder.forFilter(
                        client, scope.hasKey(), scope.hasValue(), scope.groupTopic());
        this.isWanted = isWanted;
        this.reader = RecordReader.open(batch);
    }

    public boolean hasNext() {
        return !readAhead.isEmpty() || corruption != null || reader.hasNext();
    }

    /// Returns the next record, which is valid until the next call. May block for a request.
    ///
    /// @throws ClientException if the request fails; the reader is then unusable
    /// @throws RecordFormatException if the record is corrupt
    public ResponseRecord next() {
        if (readAhead.isEmpty()) {
            if (corruption != null) {
                throw corruption;
            }
            var first = reader.next();
            if (!decoder.mayHaveSchema(first) || !isWanted.test(first)) {
                return new ResponseRecord(first, DecodedParts.NONE);
            }
            readAheadFrom(first);
        }
        var record = readAhead.remove();
        return new ResponseRecord(
                record,
                isWanted.test(record) ? DecodeCodec.parts(results.next()) : DecodedParts.NONE);
    }

    private void readAheadFrom(Record first) {
        long bytes = retain(first);
        try {
            while (bytes < READ_AHEAD_BYTES && reader.hasNext()) {
                bytes += retain(reader.next());
            }
        } catch (RecordFormatException e) {
            corruption = e;
        }
        results = decoder.decode(readAhead.stream().filter(isWanted).toList());
    }

    private long retain(Record record) {
        readAhead.add(RecordCopies.copy(record, Integer.MAX_VALUE));
        return RecordCopies.sizeOf(record);
    }

    @Override
    public void close() {
        reader.close();
    }
}
