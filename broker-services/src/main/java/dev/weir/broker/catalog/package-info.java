// SPDX-License-Identifier: Apache-2.0

/// Authorized reads of the cluster metadata, which all protocol adapters make through
/// [dev.weir.broker.catalog.MetadataReadService].
@NullMarked
package dev.weir.broker.catalog;

import org.jspecify.annotations.NullMarked;
