// SPDX-License-Identifier: Apache-2.0
/// The contents of the schema registry, and the rules for reading and changing them. The package
/// uses no I/O, threads or clocks, and never parses a schema.
@NullMarked
package dev.weir.broker.service.schema.state;

import org.jspecify.annotations.NullMarked;
