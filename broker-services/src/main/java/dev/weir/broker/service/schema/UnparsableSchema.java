// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;
import java.util.List;

/// Substitutes for a stored schema that this node cannot parse, such as one that was imported from
/// a more lenient registry. Its clients can still find it, and its id passes a topic's validation.
/// Only the operations that need its structure fail.
record UnparsableSchema(SchemaType type, String canonicalText) implements ParsedSchema {

    /// Omits the parser's message, which can quote a schema that the caller may not see.
    private static final String MESSAGE =
            "this node cannot parse the registered schema; 'weir schema check' shows why";

    @Override
    public String normalizedText() {
        return canonicalText;
    }

    @Override
    public String serializedText() {
        throw SchemaError.INVALID_SCHEMA.toException(MESSAGE);
    }

    @Override
    public long memoryBytes() {
        return 2L * canonicalText.length();
    }

    @Override
    public List<Incompatibility> checkCanRead(ParsedSchema writer, WorkBudget budget) {
        throw SchemaError.INVALID_SCHEMA.toException(MESSAGE);
    }

    @Override
    public List<String> recordNames(ByteBuffer payload) throws InvalidDataException {
        throw new InvalidDataException(MESSAGE);
    }

    @Override
    public void validate(ByteBuffer payload, WorkBudget budget) throws InvalidDataException {
        throw new InvalidDataException(MESSAGE);
    }

    @Override
    public String toJson(ByteBuffer payload, int maxChars, WorkBudget budget)
            throws InvalidDataException {
        throw new InvalidDataException(MESSAGE);
    }

    @Override
    public byte[] fromJson(String json, String messageType, int maxBytes, WorkBudget budget)
            throws InvalidDataException {
        throw new InvalidDataException(MESSAGE);
    }
}
