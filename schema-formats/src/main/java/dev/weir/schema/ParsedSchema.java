// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/// A valid schema whose references are resolved. Immutable and thread-safe.
///
/// A *payload* is the part of a record's key or value that follows the schema id. In Protobuf, it
/// starts with the message indexes of Confluent's wire format, which select a message type of the
/// file. Methods read a payload from its position to its limit, and may change the position.
///
/// A method with a [WorkBudget] throws [WorkBudget.ExceededException] when the budget is used up.
public interface ParsedSchema {

    SchemaType type();

    /// Returns the text that the registry stores and serves. It is the same for sources that differ
    /// only in white space, and does not include the referenced schemas.
    String canonicalText();

    /// Returns a valid schema text that is the same for sources that differ only in ways without a
    /// meaning, such as the order of JSON properties. It keeps defaults and logical types.
    String normalizedText();

    /// Returns the full names of the Protobuf map entry types that the canonical text declares
    /// before a nested message, whose index they therefore change. The normalized text has none.
    default List<String> countedMapEntries() {
        return List.of();
    }

    /// Returns the canonical text with `$schema` added, if this is a JSON schema that lacks it and
    /// needs draft 2020-12. This object itself follows draft 7, and ignores the newer constraints.
    default Optional<String> textWithInferredDraft() {
        return Optional.empty();
    }

    /// Returns the text for `format=serialized`: a `FileDescriptorProto` in Base64 for Protobuf,
    /// and the canonical text for the other formats.
    default String serializedText() {
        return canonicalText();
    }

    /// Returns a high estimate of the heap that this object retains, with its references.
    long memoryBytes();

    /// Returns the reasons why a reader with this schema cannot read all data that was written with
    /// `writer`, up to [SchemaLimits#MAX_INCOMPATIBILITIES]. An empty list means that it can.
    ///
    /// @param writer a schema of the same [#type]
    List<Incompatibility> checkCanRead(ParsedSchema writer, WorkBudget budget);

    /// Returns the name of a payload's type for the record name strategies: the full name of the
    /// Avro type or Protobuf message, or the JSON schema's title. The name is empty if there is
    /// none. There are several only if serializers disagree about the meaning of the message
    /// indexes.
    ///
    /// @throws InvalidDataException if the message indexes select no message type
    List<String> recordNames(ByteBuffer payload) throws InvalidDataException;

    /// Checks that a payload is exactly one value of this schema.
    void validate(ByteBuffer payload, WorkBudget budget) throws InvalidDataException;

    /// Converts a payload to JSON on one line.
    ///
    /// @throws InvalidDataException also if the JSON would be longer than `maxChars`
    String toJson(ByteBuffer payload, int maxChars, WorkBudget budget) throws InvalidDataException;

    /// Converts JSON, in the form that [#toJson] returns, to a payload that is valid.
    ///
    /// @param messageType the full name of a Protobuf message type, or empty for the file's first.
    ///   Other formats ignore it
    /// @throws InvalidDataException also if the payload would be longer than `maxBytes`
    byte[] fromJson(String json, String messageType, int maxBytes, WorkBudget budget)
            throws InvalidDataException;
}
