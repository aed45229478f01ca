// SPDX-License-Identifier: Apache-2.0

/// Authorized reads of the cluster metadata, which all protocol adapters make through
/// [dev.weir.broker.service.catalog.MetadataReadService].
@NullMarked
package dev.weir.broker.service.catalog;

import org.jspecify.annotations.NullMarked;
