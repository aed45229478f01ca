// SPDX-License-Identifier: Apache-2.0
/// Value types and validators shared across the metadata module: endpoints, configuration scopes,
/// and the rules for topic and group names.
@NullMarked
package dev.weir.metadata.common;

import org.jspecify.annotations.NullMarked;
