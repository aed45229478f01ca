// SPDX-License-Identifier: Apache-2.0

/// The interfaces and values of the schema registry.
@NullMarked
package dev.weir.broker.service.schema.model;

import org.jspecify.annotations.NullMarked;
