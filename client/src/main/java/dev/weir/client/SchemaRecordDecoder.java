// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.DecodeRequest;
import dev.weir.api.v1.DecodedRecord;
import dev.weir.api.v1.StoredRecord;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/// Converts the records of a [Consumer], [Reader] or [Worker] to JSON with their registered
/// schemas. A node does the conversion, so the application needs no Avro or Protobuf library.
/// Records that cannot name a schema cause no request.
///
/// Immutable and thread-safe.
public final class SchemaRecordDecoder {

    private static final int MAX_REQUEST_RECORDS = 1_000;
    private static final int MAX_REQUEST_BYTES = 256 << 10;

    /// A longer key or value is truncated to slightly more than a node decodes. That is enough for
    /// the node to report it as too large.
    private static final int MAX_SENT_KEY_BYTES = 513 << 10;

    private static final int MAX_SENT_VALUE_BYTES = 3_073 << 10;

    private static final String KEY_HEADER = "__key_schema_id";
    private static final String VALUE_HEADER = "__value_schema_id";

    private final WeirClient client;
    private final boolean hasKeys;
    private final boolean hasValues;
    private final @Nullable String groupTopic;

    private SchemaRecordDecoder(
            WeirClient client, boolean hasKeys, boolean hasValues, @Nullable String groupTopic) {
        this.client = client;
        this.hasKeys = hasKeys;
        this.hasValues = hasValues;
        this.groupTopic = groupTopic;
    }

    /// Returns a decoder for keys and values, with the schemas that the client's user may see.
    public static SchemaRecordDecoder of(WeirClient client) {
        return new SchemaRecordDecoder(client, true, true, null);
    }

    /// Returns a decoder for a client that evaluates a record filter itself.
    ///
    /// @param hasKeys whether the filter reads keys
    /// @param hasValues whether the filter reads values
    /// @param groupTopic the records' topic if the filter belongs to a group, and otherwise null
    public static SchemaRecordDecoder forFilter(
            WeirClient client, boolean hasKeys, boolean hasValues, @Nullable String groupTopic) {
        return new SchemaRecordDecoder(client, hasKeys, hasValues, groupTopic);
    }

    /// Returns whether a record may name a schema, so that decoding it takes a request.
    public boolean mayHaveSchema(Record record) {
        return key(record) != null || value(record) != null;
    }

    /// Returns one result for each record, in order. A result has a key or value only if that part
    /// names a schema.
    ///
    /// The iterator holds one response at a time, and is not thread-safe. Its `next` blocks for a
    /// request when it needs one, and throws a [ClientException] if that fails after the retries.
    public Iterator<DecodedRecord> decode(List<Record> records) {
        return new Iterator<>() {
            private Iterator<DecodedRecord> response = Collections.emptyIterator();
            private int index;

            @Override
            public boolean hasNext() {
                return index < records.size();
            }

            @Override
            public DecodedRecord next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                if (!response.hasNext() && mayHaveSchema(records.get(index))) {
                    var request = request(records.subList(index, records.size()));
                    response = client.schemas().decode(request).getRecordsList().iterator();
                }
                index++;
                return response.hasNext() ? response.next() : DecodedRecord.getDefaultInstance();
            }
        };
    }

    /// Returns a request for the first records.
    private DecodeRequest request(List<Record> records) {
        var request = DecodeRequest.newBuilder();
        if (groupTopic != null) {
            request.getGroupFilterTopicBuilder().setName(groupTopic);
        }
        long bytes = 0;
        for (var record : records.subList(0, Math.min(records.size(), MAX_REQUEST_RECORDS))) {
            var proto = toProto(record);
            bytes += proto.getSerializedSize();
            if (bytes > MAX_REQUEST_BYTES && request.getRecordsCount() > 0) {
                break;
            }
            request.addRecords(proto);
        }
        return request.build();
    }

    private StoredRecord toProto(Record record) {
        var proto = StoredRecord.newBuilder();
        var key = key(record);
        if (key != null) {
            proto.setKey(prefix(key, MAX_SENT_KEY_BYTES));
        }
        var value = value(record);
        if (value != null) {
            proto.setValue(prefix(value, MAX_SENT_VALUE_BYTES));
        }
        for (var name : List.of(KEY_HEADER, VALUE_HEADER)) {
            var header = lastHeader(record, name);
            if (header != null) {
                proto.addHeadersBuilder()
                        .setKey(name)
                        .setValue(ByteString.copyFrom(header.duplicate()));
            }
        }
        return proto.build();
    }

    private static ByteString prefix(ByteBuffer bytes, int maxBytes) {
        return ByteString.copyFrom(bytes.duplicate(), Math.min(bytes.remaining(), maxBytes));
    }

    private @Nullable ByteBuffer key(Record record) {
        return hasKeys ? ifPrefixed(record.key(), lastHeader(record, KEY_HEADER)) : null;
    }

    private @Nullable ByteBuffer value(Record record) {
        return hasValues ? ifPrefixed(record.value(), lastHeader(record, VALUE_HEADER)) : null;
    }

    /// Returns `data` if its header, or else the data itself, starts like a schema id or GUID.
    private static @Nullable ByteBuffer ifPrefixed(
            @Nullable ByteBuffer data, @Nullable ByteBuffer header) {
        var start = header == null ? data : header;
        boolean isPrefixed =
                start != null
                        && start.remaining() > Integer.BYTES
                        && Byte.toUnsignedInt(start.get(start.position())) <= 1;
        return isPrefixed ? data : null;
    }

    private static @Nullable ByteBuffer lastHeader(Record record, String name) {
        ByteBuffer last = null;
        for (var header : record.headers()) {
            if (header.key().equals(name)) {
                last = header.value();
            }
        }
        return last;
    }
}
