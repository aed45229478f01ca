// SPDX-License-Identifier: Apache-2.0

/// Reads schemas from the external registry that `schema.registry.url` names.
@NullMarked
package dev.weir.broker.service.schema.external;

import org.jspecify.annotations.NullMarked;
