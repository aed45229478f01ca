// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.FoundRecord;
import dev.weir.api.v1.Header;
import dev.weir.api.v1.StoredRecord;
import dev.weir.broker.foundation.net.WritableBytes;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;

/// Converts individual records to and from protobuf messages. Stateless.
public final class RecordProtos {

    private RecordProtos() {}

    /// Converts a record from [RecordCopies] without copying its bytes again.
    public static StoredRecord wrap(ResponseRecord response) {
        var record = response.record();
        var stored =
                StoredRecord.newBuilder()
                        .setOffset(record.offset())
                        .setTimestampMs(record.timestampMs());
        if (record.key() != null) {
            stored.setKey(UnsafeByteOperations.unsafeWrap(record.key()));
        }
        if (record.value() != null) {
            stored.setValue(UnsafeByteOperations.unsafeWrap(record.value()));
        }
        for (var header : record.headers()) {
            var proto = Header.newBuilder().setKey(header.key());
            if (header.value() != null) {
                proto.setValue(UnsafeByteOperations.unsafeWrap(header.value()));
            }
            stored.addHeaders(proto);
        }
        var decoded = response.decoded();
        if (decoded.key() != null) {
            stored.setDecodedKey(DecodeCodec.toProto(decoded.key()));
        }
        if (decoded.value() != null) {
            stored.setDecodedValue(DecodeCodec.toProto(decoded.value()));
        }
        return stored.build();
    }

    /// Converts a preview without copying its bytes again.
    public static FoundRecord of(RecordCopies.Preview preview) {
        var found =
                FoundRecord.newBuilder()
                        .setRecord(wrap(new ResponseRecord(preview.record(), preview.decoded())))
                        .setKeyBytes(preview.keyBytes())
                        .setValueBytes(preview.valueBytes());
        if (preview.keyPayload() != null) {
            found.setKeyPayload(UnsafeByteOperations.unsafeWrap(preview.keyPayload()));
        }
        if (preview.valuePayload() != null) {
            found.setValuePayload(UnsafeByteOperations.unsafeWrap(preview.valuePayload()));
        }
        return found.build();
    }

    static ResponseRecord decode(StoredRecord stored) {
        return new ResponseRecord(record(stored), decodedParts(stored));
    }

    static RecordCopies.Preview decode(FoundRecord found) {
        return new RecordCopies.Preview(
                record(found.getRecord()),
                found.getKeyBytes(),
                found.getValueBytes(),
                bytes(found.hasKeyPayload(), found.getKeyPayload()),
                bytes(found.hasValuePayload(), found.getValuePayload()),
                decodedParts(found.getRecord()));
    }

    static Record record(StoredRecord stored) {
        var headers = new ArrayList<RecordHeader>(stored.getHeadersCount());
        for (var header : stored.getHeadersList()) {
            headers.add(
                    new RecordHeader(header.getKey(), bytes(header.hasValue(), header.getValue())));
        }
        return new Record(
                stored.getOffset(),
                stored.getTimestampMs(),
                bytes(stored.hasKey(), stored.getKey()),
                bytes(stored.hasValue(), stored.getValue()),
                headers);
    }

    private static DecodedParts decodedParts(StoredRecord stored) {
        return new DecodedParts(
                stored.hasDecodedKey() ? DecodeCodec.fromProto(stored.getDecodedKey()) : null,
                stored.hasDecodedValue() ? DecodeCodec.fromProto(stored.getDecodedValue()) : null);
    }

    /// Returns a buffer whose array is accessible, which protobuf can wrap and write in bulk.
    private static @Nullable ByteBuffer bytes(boolean isSet, ByteString bytes) {
        return isSet ? WritableBytes.of(bytes) : null;
    }
}
