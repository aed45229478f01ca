// SPDX-License-Identifier: Apache-2.0
/// Parses and compares Avro, Protobuf and JSON schemas, and validates and converts the data that
/// they describe.
///
/// This package is the API, and depends only on the JDK. Each format is implemented in a
/// subpackage, and `parser.SchemaParser` selects one. Nothing in this module opens a URL or a file
/// that a schema names.
///
/// Schemas and data come from clients. Every operation therefore spends a [WorkBudget], and no
/// input causes a stack overflow or an exception other than the declared ones.
@NullMarked
package dev.weir.schema;

import org.jspecify.annotations.NullMarked;
