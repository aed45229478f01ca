// SPDX-License-Identifier: Apache-2.0
/// The messages and stored records of the schema registry, and its calls to other nodes.
@NullMarked
package dev.weir.broker.service.schema.wire;

import org.jspecify.annotations.NullMarked;
