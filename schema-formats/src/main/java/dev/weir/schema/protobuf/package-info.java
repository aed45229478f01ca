// SPDX-License-Identifier: Apache-2.0
/// Implements Protobuf schemas. Wire parses the text, and protobuf-java resolves the type names.
/// Records are read and written directly, because the library's messages have no bound on their
/// time and memory.
@NullMarked
package dev.weir.schema.protobuf;

import org.jspecify.annotations.NullMarked;
