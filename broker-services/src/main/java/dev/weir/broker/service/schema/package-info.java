// SPDX-License-Identifier: Apache-2.0
/// The schema registry: authorization, routing to its coordinator, and each node's cache. See
/// `docs/internals/security-and-schemas.md`.
@NullMarked
package dev.weir.broker.service.schema;

import org.jspecify.annotations.NullMarked;
