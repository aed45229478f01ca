// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.EncodeRequest;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.SchemaSelector;
import dev.weir.broker.service.produce.encoding.KeyAndValue;
import dev.weir.broker.service.produce.encoding.RecordSchemas;

import java.util.List;
import java.util.OptionalInt;

/// Converts between the gRPC messages of JSON records and the values that the node's encoder takes
/// and returns. Keys and values are not copied.
public final class JsonRecordMessages {

    private JsonRecordMessages() {}

    /// Returns the schemas that a record set selects.
    public static RecordSchemas schemas(RecordSet set) {
        return new RecordSchemas(
                set.hasKeySchema() ? selector(set.getKeySchema()) : null,
                set.hasValueSchema() ? selector(set.getValueSchema()) : null);
    }

    private static RecordSchemas.Selector selector(SchemaSelector message) {
        var id = message.hasId() ? OptionalInt.of(message.getId()) : OptionalInt.empty();
        return new RecordSchemas.Selector(
                id, message.getSubject(), message.getVersion(), message.getMessageName());
    }

    static boolean isJson(RecordSet set) {
        return set.hasKeySchema() || set.hasValueSchema();
    }

    static RecordSet toRecordSet(EncodeRequest request) {
        var set = RecordSet.newBuilder().addAllRecords(request.getRecordsList());
        if (request.hasKeySchema()) {
            set.setKeySchema(request.getKeySchema());
        }
        if (request.hasValueSchema()) {
            set.setValueSchema(request.getValueSchema());
        }
        return set.build();
    }

    static List<KeyAndValue> keysAndValues(RecordSet set) {
        return set.getRecordsList().stream().map(JsonRecordMessages::keyAndValue).toList();
    }

    private static KeyAndValue keyAndValue(NewRecord record) {
        return new KeyAndValue(
                record.hasKey() ? record.getKey().asReadOnlyByteBuffer() : null,
                record.hasValue() ? record.getValue().asReadOnlyByteBuffer() : null);
    }

    /// Returns a copy of `set` that has the encoded keys and values, and selects no schemas.
    static RecordSet withEncoded(RecordSet set, List<KeyAndValue> encoded) {
        var schemas = schemas(set);
        var result = set.toBuilder().clearKeySchema().clearValueSchema().clearRecords();
        for (int index = 0; index < encoded.size(); index++) {
            var original = set.getRecords(index);
            var record = original.toBuilder().clearHeaders();
            var key = encoded.get(index).key();
            if (key != null && set.hasKeySchema()) {
                record.setKey(UnsafeByteOperations.unsafeWrap(key));
            }
            var value = encoded.get(index).value();
            if (value != null && set.hasValueSchema()) {
                record.setValue(UnsafeByteOperations.unsafeWrap(value));
            }
            original.getHeadersList().stream()
                    .filter(header -> !schemas.supersedesHeader(header.getKey()))
                    .forEach(record::addHeaders);
            result.addRecords(record);
        }
        return result.build();
    }
}
