// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;

/// A record in a response, with its JSON if the client has asked for decoding.
public record ResponseRecord(Record record, DecodedParts decoded) {

    /// gRPC clients reject messages above 4 MiB by default. The rest is for a response's other
    /// fields.
    private static final int MAX_BYTES = (4 << 20) - (64 << 10);

    /// Copies a record out of its batch. Replaces JSON with an error if a response with only this
    /// record would be too large, because the client could never read past it.
    public static ResponseRecord copyOf(Record record, DecodedParts decoded) {
        return new ResponseRecord(
                RecordCopies.copy(record, Integer.MAX_VALUE),
                decoded.limitTo(MAX_BYTES - RecordCopies.sizeOf(record)));
    }

    public long offset() {
        return record.offset();
    }

    /// Returns an upper estimate of the size in a response, in bytes.
    public long sizeBytes() {
        return RecordCopies.sizeOf(record) + decoded.sizeBytes();
    }
}
