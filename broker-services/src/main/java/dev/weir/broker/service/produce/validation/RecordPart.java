// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.record.RecordScanner;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/// The key or the value of a record, each of which has its own schema and validation settings.
enum RecordPart {
    KEY(SchemaEnvelope.KEY_HEADER),
    VALUE(SchemaEnvelope.VALUE_HEADER);

    private static final ByteBuffer KEY_HEADER = StandardCharsets.UTF_8.encode(KEY.headerName);
    private static final ByteBuffer VALUE_HEADER = StandardCharsets.UTF_8.encode(VALUE.headerName);

    private final String headerName;

    RecordPart(String headerName) {
        this.headerName = headerName;
    }

    String headerName() {
        return headerName;
    }

    /// Returns this part of the current record.
    @Nullable ByteBuffer data(RecordScanner record) {
        return this == KEY ? record.key() : record.value();
    }

    /// Returns the header that names the schema of this part, if the current record has it.
    @Nullable ByteBuffer header(RecordScanner record) {
        return record.lastHeader(this == KEY ? KEY_HEADER : VALUE_HEADER);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
