// SPDX-License-Identifier: Apache-2.0
/// Implements JSON Schema, from draft 4 to draft 2020-12.
///
/// `SubschemaReader` turns a schema and its references into a graph of `Subschema` objects, which
/// is the same for all drafts. `ValidatorCompiler` attaches the networknt library's keyword
/// validators to the graph, and `CompatibilityChecker` compares two graphs. Validation and
/// comparison therefore agree on the meaning of every reference and keyword.
@NullMarked
package dev.weir.schema.json;

import org.jspecify.annotations.NullMarked;
