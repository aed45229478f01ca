// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import dev.weir.api.v1.DecodeRequest;
import dev.weir.api.v1.DecodeResponse;
import dev.weir.api.v1.DecodedRecord;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.schema.decode.DecodedData;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;
import dev.weir.schema.SchemaType;

import java.util.List;

/// Converts decoded keys and values, and the messages of the `Decode` RPC, to and from protobuf.
public final class DecodeCodec {

    private static final int MAX_RECORDS = 10_000;

    private DecodeCodec() {}

    /// Returns the records in a request.
    ///
    /// @throws ApiException `INVALID_REQUEST` if there are too many
    public static List<Record> records(DecodeRequest request) {
        if (request.getRecordsCount() > MAX_RECORDS) {
            throw new ApiException(
                    ApiError.badField(
                            "records",
                            "has "
                                    + request.getRecordsCount()
                                    + " records; the limit is "
                                    + MAX_RECORDS));
        }
        return request.getRecordsList().stream().map(RecordProtos::record).toList();
    }

    public static DecodeResponse response(List<DecodedParts> results) {
        var response = DecodeResponse.newBuilder();
        for (var parts : results) {
            var record = DecodedRecord.newBuilder();
            if (parts.key() != null) {
                record.setKey(toProto(parts.key()));
            }
            if (parts.value() != null) {
                record.setValue(toProto(parts.value()));
            }
            response.addRecords(record);
        }
        return response.build();
    }

    /// Converts one result of a response.
    public static DecodedParts parts(DecodedRecord record) {
        return new DecodedParts(
                record.hasKey() ? fromProto(record.getKey()) : null,
                record.hasValue() ? fromProto(record.getValue()) : null);
    }

    static dev.weir.api.v1.DecodedData toProto(DecodedData data) {
        var proto =
                dev.weir.api.v1.DecodedData.newBuilder()
                        .setSchemaId(data.schemaId())
                        .setTruncated(data.isTruncated());
        if (data.type() != null) {
            proto.setSchemaType(
                    dev.weir.api.v1.SchemaType.valueOf("SCHEMA_TYPE_" + data.type().name()));
        }
        if (data.json() != null) {
            proto.setJson(data.json());
        } else if (!data.error().isEmpty()) {
            proto.setError(data.error());
        }
        return proto.build();
    }

    static DecodedData fromProto(dev.weir.api.v1.DecodedData proto) {
        SchemaType type =
                switch (proto.getSchemaType()) {
                    case SCHEMA_TYPE_AVRO -> SchemaType.AVRO;
                    case SCHEMA_TYPE_PROTOBUF -> SchemaType.PROTOBUF;
                    case SCHEMA_TYPE_JSON -> SchemaType.JSON;
                    case SCHEMA_TYPE_UNSPECIFIED, UNRECOGNIZED -> null;
                };
        return new DecodedData(
                proto.getSchemaId(),
                type,
                proto.hasJson() ? proto.getJson() : null,
                proto.getError(),
                proto.getTruncated());
    }
}
