// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.model;

/// A filter on the history of metadata changes.
///
/// @param beforeOffset the upper bound of the metadata offset, exclusive
/// @param text a case-insensitive substring of anything in the change; empty matches all
/// @param untilMs the upper bound of the change's time, inclusive, in epoch milliseconds
public record ChangeQuery(
        long beforeOffset, int limit, String text, boolean userInitiatedOnly, long untilMs) {}
