// SPDX-License-Identifier: Apache-2.0

/// Converts the keys and values of records to JSON with their schemas, for consumers and filters.
@NullMarked
package dev.weir.broker.service.schema.decode;

import org.jspecify.annotations.NullMarked;
